all:
	cp program.sh Application
	chmod +x Application
clean:
	rm -f Application
