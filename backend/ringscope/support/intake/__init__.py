"""Read the files and values that users enter, for the command line, the server and the library.

Input is often messy: it may have an unknown encoding, be pasted from a terminal, or be a nested
archive from a learning platform. File readers raise `IntakeError` if the input is unusable, and
return notes if they had to guess.

- Text: call `read_file` or `decode`, and then `unwrap`. Start reading at `decoding`.
- Folders and archives: `open_tree` or `uploaded_tree` returns a `FileTree`.
- Any file: `kind_of` detects what the file contains.
- Numbers, ranges and choices: see `values`.
"""
