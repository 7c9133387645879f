"""Grades as files: for staff, for students, and for the platforms of courses."""
