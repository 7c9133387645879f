"""Find out which student has handed in which file.

`downloads` recognises the download of a learning platform, and `folders` gives each student one
folder. `owners` finds the `Student` of each file. `roster` reads the list of a course's students,
and `roll_call` matches the owners to that list. Begin with `owners`.
"""
