/**
 * Python's integers and a subset of numpy, for the kernels that `ringscope.server.static_site.javascript` translates to JavaScript.
 *
 * An integer is a `number` as long as that is exact, and a `bigint` otherwise. An operation throws if it would lose
 * precision or is not implemented.
 */
type Integer = number | bigint;
type Cells = Uint8Array | Int8Array | Int16Array | Int32Array;
type Index = number | Slice | NdArray;
type CellValue = Integer | boolean | NdArray | readonly number[];

const WORD = 2 ** 32;
const POWERS = Array.from({ length: 64 }, (_, exponent) => 2 ** exponent);
const narrow = (value: bigint): Integer => (Number.isSafeInteger(Number(value)) ? Number(value) : value);
const high = (value: number): number => Math.floor(value / WORD);
const isPlain = (value: unknown): value is number => typeof value === "number" || typeof value === "boolean";

/** Throw an error which says that translated kernels do not support the named feature. */
export function missing(what: string): never {
  throw new TypeError(`translated kernels do not support ${what}`);
}

// --- integers ---

export function multiply(a: number, b: number): Integer {
  const product = a * b;
  return Number.isSafeInteger(product) ? product : BigInt(a) * BigInt(b);
}
export const modulo = (a: number, b: number): number => (b ? ((a % b) + b) % b : missing("division by zero"));
export const divide = (a: number, b: number): number => (a - modulo(a, b)) / b;
export const divmod = (a: number, b: number): number[] => [divide(a, b), modulo(a, b)];
export const shiftLeft = (a: number, bits: number): Integer => multiply(a, POWERS[bits]!);
export const shiftRight = (a: Integer, bits: number): Integer =>
  isPlain(a) ? Math.floor(a / POWERS[bits]!) : narrow(a >> BigInt(bits));

type Bits = Integer | NdArray;
export const and = (a: Bits, b: Bits): Bits =>
  isPlain(a) && isPlain(b) ? (high(a) & high(b)) * WORD + ((a & b) >>> 0) : combineAsBigInts(a, b, (x, y) => x & y);
export const or = (a: Bits, b: Bits): Bits =>
  isPlain(a) && isPlain(b) ? (high(a) | high(b)) * WORD + ((a | b) >>> 0) : combineAsBigInts(a, b, (x, y) => x | y);
export const xor = (a: Bits, b: Bits): Bits =>
  isPlain(a) && isPlain(b) ? (high(a) ^ high(b)) * WORD + ((a ^ b) >>> 0) : combineAsBigInts(a, b, (x, y) => x ^ y);

function combineAsBigInts(a: Bits, b: Bits, combine: (a: bigint, b: bigint) => bigint): Bits {
  const combineScalars = (x: Bits, y: Bits) => narrow(combine(BigInt(x as Integer), BigInt(y as Integer)));
  if (a instanceof NdArray) return fromList(a.toList().map((cell) => combineScalars(cell, b)));
  return b instanceof NdArray ? combineAsBigInts(b, a, combine) : combineScalars(a, b);
}

// --- arrays ---

/** Describe the element type with numpy's type `code`. A 64-bit element takes two cells, as BigInt64Array is slow. */
function dtype(
  code: string,
  Memory: { new (buffer: ArrayBuffer): Cells; new (length: number): Cells; BYTES_PER_ELEMENT: number },
) {
  const scratch = new Memory(1);
  const width = code.endsWith("8") ? 2 : 1;
  return {
    code,
    Memory,
    width,
    type: (value: number): number => (width === 2 ? value : ((scratch[0] = value), scratch[0])),
  };
}
type Dtype = ReturnType<typeof dtype>;
export const bool_ = dtype("b1", Uint8Array);
export const int8 = dtype("i1", Int8Array);
export const int16 = dtype("i2", Int16Array);
export const int32 = dtype("i4", Int32Array);
export const int64 = dtype("i8", Int32Array);
export const uint64 = dtype("u8", Int32Array);

export class Slice {
  constructor(
    readonly first: number | null,
    readonly end: number | null,
  ) {}
}

function checkedIndex(index: number, length: number): number {
  if (index >= 0 && index < length) return index;
  if (index < 0 && index >= -length) return index + length;
  throw new RangeError(`index ${index} is out of bounds for ${length} elements`);
}
const clamp = (bound: number, length: number): number =>
  bound < 0 ? Math.max(0, bound + length) : Math.min(bound, length);

/** An n-dimensional view of a typed array, like numpy's `ndarray`. `offset` and `strides` count cells, not bytes. */
export class NdArray {
  readonly length: number;
  private readonly stride: number;

  constructor(
    readonly dtype: Dtype,
    protected readonly cells: Cells,
    protected readonly offset: number,
    readonly shape: readonly number[],
    private readonly strides: readonly number[],
  ) {
    this.length = shape[0]!;
    this.stride = strides[0]!;
  }

  at(index: Index): Integer | NdArray {
    if (typeof index !== "number" || this.shape.length > 1) return this.select([index]);
    return this.read(this.offset + checkedIndex(index, this.length) * this.stride);
  }

  set(index: Index, value: CellValue): void {
    if (typeof index !== "number" || this.shape.length > 1) this.setMany([index], value);
    else this.write(this.offset + checkedIndex(index, this.length) * this.stride, value as Integer);
  }

  atMany(indexes: readonly Index[]): Integer | NdArray {
    const cellIndex = this.placeOf(indexes);
    return cellIndex < 0 ? this.select(indexes) : this.read(cellIndex);
  }

  setMany(indexes: readonly Index[], value: CellValue): void {
    const cellIndex = this.placeOf(indexes);
    if (cellIndex >= 0) this.write(cellIndex, value as Integer);
    else if (indexes.some((index) => index instanceof NdArray)) missing("assignment to chosen elements");
    else this.select(indexes).assign(value);
  }

  /** Fill this array with a scalar, or copy an array of the same shape into it. The two arrays must not overlap. */
  assign(value: CellValue): this {
    const isScalar = typeof value !== "object";
    if (
      !isScalar &&
      (value.length !== this.length || (value instanceof NdArray ? value.shape.length : 1) !== this.shape.length)
    )
      missing("broadcasting");
    for (let i = 0; i < this.length; i++) this.set(i, isScalar ? value : value.at(i)!);
    return this;
  }

  copy(): NdArray {
    return zeros(this.shape, this.dtype).assign(this);
  }

  sum(): number {
    return this.toList().reduce((sum, cell) => sum + cell, 0);
  }

  toList(): number[] {
    return Array.from({ length: this.length }, (_, i) => +(this.at(i) as number));
  }

  valueOf(): never {
    return missing("arithmetic on whole arrays");
  }

  /** Return the position in `cells` of the element that `indexes` select, or -1 if they select a subarray. */
  private placeOf(indexes: readonly Index[]): number {
    let cellIndex = this.offset;
    for (let axis = 0; axis < this.shape.length; axis++) {
      const index = indexes[axis];
      if (typeof index !== "number") return -1;
      cellIndex += checkedIndex(index, this.shape[axis]!) * this.strides[axis]!;
    }
    return cellIndex;
  }

  private select(indexes: readonly Index[]): NdArray {
    const shape: number[] = [];
    const strides: number[] = [];
    let { offset } = this;
    for (let axis = 0; axis < this.shape.length; axis++) {
      const index = indexes[axis];
      const length = this.shape[axis]!;
      if (index instanceof NdArray)
        return axis === this.shape.length - 1
          ? this.select(indexes.slice(0, axis)).take(index)
          : missing("choice of rows");
      if (isPlain(index)) {
        offset += checkedIndex(index, length) * this.strides[axis]!;
        continue;
      }
      const first = clamp(index?.first ?? 0, length);
      offset += first * this.strides[axis]!;
      shape.push(Math.max(0, clamp(index?.end ?? length, length) - first));
      strides.push(this.strides[axis]!);
    }
    const View = this.dtype === int16 && strides.length === 1 && strides[0] === 1 ? MemberRow : NdArray;
    return new View(this.dtype, this.cells, offset, shape, strides);
  }

  /** Return a copy of the elements at the given indexes of the last axis, like `numpy.take` with `axis=-1`. */
  private take(
    chosenIndexes: NdArray,
    taken = zeros([...this.shape.slice(0, -1), chosenIndexes.length], this.dtype),
  ): NdArray {
    if (chosenIndexes.dtype === bool_) missing("masks");
    for (let i = 0; i < taken.length; i++) {
      if (this.shape.length > 1) this.select([i]).take(chosenIndexes, taken.select([i]));
      else taken.set(i, this.at(chosenIndexes.at(i) as number));
    }
    return taken;
  }

  private read(cellIndex: number): Integer {
    const low = this.cells[cellIndex]!;
    if (this.dtype.width === 1) return low;
    const upper = this.dtype === uint64 ? this.cells[cellIndex + 1]! >>> 0 : this.cells[cellIndex + 1]!;
    if (upper === low >> 31) return low;
    const value = upper * WORD + (low >>> 0);
    return Number.isSafeInteger(value) ? value : (BigInt(upper) << 32n) + BigInt(low >>> 0);
  }

  private write(cellIndex: number, value: Integer): void {
    if (this.dtype.width === 1) {
      this.cells[cellIndex] = (this.dtype === bool_ ? +Boolean(value) : value) as number;
    } else if (typeof value === "bigint") {
      this.cells.set([Number(BigInt.asIntN(32, value)), Number(BigInt.asIntN(32, value >> 32n))], cellIndex);
    } else {
      if (!Number.isSafeInteger(+value)) missing("sums beyond 53 bits");
      this.cells[cellIndex] = value;
      this.cells[cellIndex + 1] = high(value);
    }
  }
}

/** A contiguous row of int16. Kernels spend most time on these, and a separate class lets the browser inline access. */
class MemberRow extends NdArray {
  override at(index: Index): Integer | NdArray {
    return typeof index === "number" && index >>> 0 < this.length ? this.cells[this.offset + index]! : super.at(index);
  }

  override set(index: Index, value: CellValue): void {
    if (typeof index === "number" && index >>> 0 < this.length) this.cells[this.offset + index] = value as number;
    else super.set(index, value);
  }
}

export function zeros(size: number | readonly number[], type: Dtype): NdArray {
  const shape = typeof size === "number" ? [size] : size;
  const cellsFrom = (axis: number) => shape.slice(axis).reduce((cells, length) => cells * length, type.width);
  return new NdArray(
    type,
    new type.Memory(cellsFrom(0)),
    0,
    shape,
    shape.map((_, axis) => cellsFrom(axis + 1)),
  );
}
export const empty = zeros;

const fromList = (values: readonly Integer[]): NdArray => zeros(values.length, int64).assign(values as number[]);
const indexesBelow = (length: number): number[] => Array.from({ length }, (_, i) => i);

export const len = (items: NdArray | readonly unknown[]): number => items.length;
export const arange = (length: number): NdArray => fromList(indexesBelow(length));
export const flatnonzero = (array: NdArray): NdArray => fromList(indexesBelow(array.length).filter((i) => array.at(i)));

export function argsort(array: NdArray): NdArray {
  const values = array.toList();
  return fromList(indexesBelow(array.length).sort((a, b) => values[a]! - values[b]!));
}

export function append(first: NdArray, second: NdArray): NdArray {
  if (first.dtype !== second.dtype) missing("conversion of arrays");
  const both = zeros([first.length + second.length, ...first.shape.slice(1)], first.dtype);
  both.set(new Slice(0, first.length), first);
  both.set(new Slice(first.length, null), second);
  return both;
}
export const concatenate = (arrays: readonly NdArray[]): NdArray => arrays.reduce(append);

export function searchsorted(sorted: NdArray, value: number): number {
  let [first, end] = [0, sorted.length];
  while (first < end) {
    const middle = (first + end) >> 1;
    if ((sorted.at(middle) as number) < value) first = middle + 1;
    else end = middle;
  }
  return first;
}
