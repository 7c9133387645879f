"""Load lessons, which are TOML files that explain a run step by step, and check exercises.

A lesson passes through three forms. Begin with `forms` and `lesson_file`, which define them:

1. `LessonSource` is the content of the file.
2. `ParsedLesson` has the parsed scenario and conditions (see `conditions`).
3. `Lesson` also has the tick of each step and the right answers, which `resolve` finds by
   running the scenario.

In an exercise (`exercise`), the learner writes a node, and `step_check` tests it.
"""
