"""The grader's names for what the intake brings."""

from ringscope.intake import IntakeError, UserFile

#: A log, submission or archive cannot be graded; the message says why, in one sentence.
CannotGradeError = IntakeError
LogFile = UserFile
