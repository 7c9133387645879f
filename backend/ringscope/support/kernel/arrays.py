"""Array helpers for kernels. These are the Python versions, and `compiler` has the machine code."""


def borrowed[A](array: A) -> A:
    """Return `array`. In compiled code, the result is a view without reference counting.

    Use it only for arrays that the kernel's caller keeps alive. numba otherwise updates a reference
    count on every access to a row, which takes longer than many operations on that row.
    """
    return array
