"""Write a run to files for other programs: the course's logs, recordings, tables and traces.

Start with `debug_log`, which writes the `dbg.log` that the course grades. `formats` lists the
formats that users can export, and `run_folder` writes the logs and the recording of one run.
"""
