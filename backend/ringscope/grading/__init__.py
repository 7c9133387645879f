"""Grade students' logs and programs, and advise them on what to fix next.

Other packages use the grader only through this module. Begin with the function for your task:

- To grade logs, call `find_log_class` or `uploaded_log_class`, and then `grade_log_set`.
- To show a log in the dashboard, call `logged_run` and pass the result to `Replay`.
- To grade programs, call `find_class`, run a `Batch`, and write the grades with `GradeBook`.
  `GradingPlan` adds what an existing grade book has stored.
- To compute the final grades of logs or programs, use `MarkSheet`.
- To get the current grade of a student's own code, call `current_grade_of`. For C++,
  `confirm_current_grade` then confirms that grade with the course's own driver.
"""
