"""Write a run to files for other programs: recordings, tables and traces.

Start with `formats`, which lists the formats that users can export. `run_folder` writes the
course's logs and the recording of one run.
"""
