"""The notebook library behind `import ringscope as rs`."""
