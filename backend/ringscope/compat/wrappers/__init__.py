"""Released names that Ringscope no longer uses, as thin wrappers over today's code.

`compat.names` puts each of them back in its module or class. No other module imports a wrapper,
so wrappers may import any layer.
"""
