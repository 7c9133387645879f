# Ringscope takes the standard, the macros and the names of the files from here.
CFLAGS = -Wall -g -std=c++11

Application: Application.o EmulNet.o Log.o MP1Node.o
	g++ -o $@ $^ $(CFLAGS)

%.o: %.cpp
	g++ -c $< $(CFLAGS)
