"""Present simulation runs as teaching material.

`lessons` loads the lessons and exercises that authors write as TOML files. `stories` generates a
lesson automatically from any run. Both produce a `Lesson`, which the dashboard shows step by step.
Begin with `lessons.lesson_file` and `stories.build`.
"""
