/**
 * Lets Python (`ringscope.server.static_site.browser.kernel`) call kernels, the engine's inner loops, in their JavaScript form.
 *
 * Arguments are passed as JSON. An array is passed by its address in Python's memory, so it is not copied.
 */
import * as runtime from "./kernelRuntime";
import { NdArray } from "./kernelRuntime";

export type KernelModule = (rt: typeof runtime) => Record<string, (...values: unknown[]) => unknown>;

/** The element types by numpy's type character. In WebAssembly, a long ("l") has 32 bits. */
const DTYPES = {
  "?": runtime.bool_,
  b: runtime.int8,
  h: runtime.int16,
  i: runtime.int32,
  l: runtime.int32,
  q: runtime.int64,
  Q: runtime.uint64,
};

/**
 * Return a view of the numpy array at `address`, whose `PyArrayObject` layout is part of numpy's ABI.
 *
 * We read the memory directly, because creating a Pyodide proxy would take longer than running most kernels.
 */
function arrayAt(heap: Int32Array<ArrayBuffer>, address: number): NdArray {
  const word = (pointer: number, index: number) => heap[(pointer >>> 2) + index]!;
  const [data, axes, lengths, steps, type] = [
    word(address, 2),
    word(address, 3),
    word(address, 4),
    word(address, 5),
    word(address, 7),
  ];
  const character = String.fromCharCode((word(type, 3) >> 8) & 0xff);
  const dtype = DTYPES[character as keyof typeof DTYPES] ?? runtime.missing(`arrays of type ${character}`);
  const bytes = dtype.Memory.BYTES_PER_ELEMENT;
  const [shape, strides]: [number[], number[]] = [[], []];
  for (let axis = 0; axis < axes; axis++) {
    shape.push(word(lengths, axis));
    strides.push(word(steps, axis) / bytes);
  }
  return new NdArray(dtype, new dtype.Memory(heap.buffer), (data >>> 0) / bytes, shape, strides);
}

/**
 * Return the functions through which Python finds a kernel in `module`, and collects the arrays that it returns.
 *
 * `heap` must return Python's current memory, which is replaced whenever it grows.
 */
export function kernelCalls(module: KernelModule, heap: () => Int32Array<ArrayBuffer>) {
  const kernels = module({ ...runtime });
  /** The arrays that the last call returned. Python allocates each in turn, and `takeResult` fills it. */
  let results: NdArray[] = [];

  function call(name: string, json: string): string {
    const values = (JSON.parse(json) as { address?: number }[]).map((argument) =>
      argument.address ? arrayAt(heap(), argument.address) : argument,
    );
    results = [];
    return JSON.stringify(kernels[name]!(...values) ?? null, (_, value: unknown) => {
      if (!(value instanceof NdArray)) return value;
      if (values.includes(value)) return { argument: values.indexOf(value) };
      results.push(value.copy()); // Copy it, as it may be a view of Python's memory.
      return { shape: value.shape, dtype: value.dtype.code };
    });
  }

  return {
    findKernel: (name: string) => kernels[name] && ((json: string) => call(name, json)),
    takeResult: (address: number) => void arrayAt(heap(), address).assign(results.shift()!),
  };
}
