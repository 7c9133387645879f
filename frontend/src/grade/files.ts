/** Collects the files that the user drops or chooses, and packs them into a zip archive for upload. */

// --- collecting files ---

export interface FileWithPath {
  readonly path: string;
  readonly file: File;
}

/** The maximum number of files in dropped folders. It is enough for a class, but stops a drop of a whole disk. */
const MAX_FILES = 20_000;

/** Return the files of a file input, with their paths if a folder was chosen. */
export const chosenFiles = (files: Iterable<File>): FileWithPath[] =>
  [...files].map((file) => ({ path: file.webkitRelativePath || file.name, file }));

/**
 * Return the dropped files, including those inside folders. Rejects with a `RangeError` if folders hold too many.
 *
 * Call this synchronously in the drop handler, because the browser empties `transfer` afterwards.
 */
export function droppedFiles(transfer: DataTransfer): Promise<FileWithPath[]> {
  const entries = [...transfer.items].flatMap((item) => item.webkitGetAsEntry?.() ?? []);
  const plain = chosenFiles(transfer.files);
  return entries.some((entry) => entry.isDirectory) ? collectFiles(entries) : Promise.resolve(plain);
}

async function collectFiles(entries: FileSystemEntry[]): Promise<FileWithPath[]> {
  const found: FileWithPath[] = [];
  const queue = [...entries];
  for (let entry = queue.shift(); entry; entry = queue.shift()) {
    if (found.length === MAX_FILES) throw new RangeError(`The upload contains more than ${MAX_FILES} files.`);
    if (isFolder(entry)) queue.push(...(await readFolder(entry)));
    else found.push({ path: entry.fullPath.replace(/^\//, ""), file: await fileOf(entry as FileSystemFileEntry) });
  }
  return found;
}

const isFolder = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory;

const fileOf = (entry: FileSystemFileEntry): Promise<File> =>
  new Promise((resolve, reject) => entry.file(resolve, reject));

/** Return all entries of a folder. `readEntries` returns them in batches, and an empty batch at the end. */
async function readFolder(folder: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> {
  const reader = folder.createReader();
  const all: FileSystemEntry[] = [];
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    if (!batch.length) return all;
    all.push(...batch);
  }
}

const HIDDEN = /(^|\/)(\.|__MACOSX\/)/;
const ARCHIVE = /\.(zip|tar|tgz)/i;
const BUILT = /(^|\/)Application$|\.o$/;
const TABLE = /^[^/]+\.[ct]sv$/i;

/** Leave out hidden files, such as those in `.git`, which the grader never reads. A single file is always kept. */
export function withoutHidden(files: readonly FileWithPath[]): readonly FileWithPath[] {
  const start = folderOf(files)?.length ?? 0;
  return files.length === 1 ? files : files.filter(({ path }) => !HIDDEN.test(path.slice(start)));
}

/** Replace the build outputs beside a Makefile with empty files. They are large, and the grader deletes them anyway. */
export function withoutBuildOutputs(files: readonly FileWithPath[]): readonly FileWithPath[] {
  const paths = new Set(files.map(({ path }) => path));
  const isBuilt = (path: string) => BUILT.test(path) && paths.has(path.replace(/[^/]*$/, "Makefile"));
  return files.map(({ path, file }) => ({ path, file: isBuilt(path) ? new File([], file.name) : file }));
}

/**
 * Separate the submissions from the CSV and TSV files that were dropped next to a class's folder or archive.
 *
 * A table holds corrections if its name contains "correction", and is otherwise the roster. Nothing is separated if
 * there are only tables, or if other loose files were dropped too.
 */
export function splitTables(
  dropped: readonly FileWithPath[],
): Record<"files" | "roster" | "corrections", readonly FileWithPath[]> {
  const files = dropped.filter(({ path }) => !TABLE.test(path));
  if (!files.length || !files.every(({ path }) => path.includes("/") || ARCHIVE.test(path)))
    return { files: dropped, roster: [], corrections: [] };
  const tables = dropped.filter(({ path }) => TABLE.test(path));
  const corrections = tables.filter(({ path }) => /correction/i.test(path));
  return { files, roster: tables.filter((table) => !corrections.includes(table)), corrections };
}

/** Return the name of the only folder or file, or else the number of files. */
export const labelOf = (files: readonly FileWithPath[]): string =>
  folderOf(files) ?? (files.length === 1 ? files[0]!.file.name : `${files.length} files`);

/** Return the name of the top-level folder that contains all the files, or null if there is none. */
export function folderOf(files: readonly FileWithPath[]): string | null {
  const first = files[0]?.path.split("/")[0] ?? "";
  return files.length && files.every(({ path }) => path.startsWith(`${first}/`)) ? first : null;
}

// --- writing a zip archive, which preserves the paths ---

export interface ZipEntry {
  readonly path: string;
  readonly file: Blob;
}

const LOCAL_SIGNATURE = 0x04034b50;
const CENTRAL_SIGNATURE = 0x02014b50;
const END_SIGNATURE = 0x06054b50;
/** Header fields: zip version 2.0, UTF-8 names, deflate compression, and 1 January 1980 as the date of every file. */
const VERSION = 20;
const UTF8 = 0x800;
const DEFLATED = 8;
const EARLIEST_DATE = 0x21;

/** The widths of header fields, in bytes. */
const U16 = 2;
const U32 = 4;

const CRC_POLYNOMIAL = 0xedb88320;
const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, n) => {
  for (let bit = 0; bit < 8; bit++) n = n & 1 ? (n >>> 1) ^ CRC_POLYNOMIAL : n >>> 1;
  return n;
});

/** Return the CRC-32 checksum that the zip format uses, as an unsigned integer. */
export function crc32(bytes: Uint8Array): number {
  let crc = ~0;
  for (let i = 0; i < bytes.length; i++) crc = CRC_TABLE[(crc ^ bytes[i]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
}

/** Return a zip archive of the files. `onProgress` is called after each file with the number packed so far. */
export async function zip(files: readonly ZipEntry[], onProgress: (done: number) => void = () => {}): Promise<Blob> {
  const parts: BlobPart[] = [];
  const directory: BlobPart[] = [];
  let offset = 0;
  let directorySize = 0;
  for (const [i, { path, file }] of files.entries()) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const compressed = await deflate(file);
    const name = new TextEncoder().encode(path);
    const fields = [VERSION, UTF8, DEFLATED, 0, EARLIEST_DATE].map((value) => [value, U16] as const);
    const sizes = [
      [crc32(bytes), U32],
      [compressed.size, U32],
      [bytes.length, U32],
      [name.length, U16],
      [0, U16], // length of the extra field
    ] as const;
    const local = header([LOCAL_SIGNATURE, U32], ...fields, ...sizes);
    const rest = [
      [0, U16], // length of the comment
      [0, U16], // disk number
      [0, U16], // internal attributes
      [0, U32], // external attributes
      [offset, U32],
    ] as const;
    const central = header([CENTRAL_SIGNATURE, U32], [VERSION, U16], ...fields, ...sizes, ...rest);
    parts.push(local, name, compressed);
    directory.push(central, name);
    offset += local.byteLength + name.length + compressed.size;
    directorySize += central.byteLength + name.length;
    onProgress(i + 1);
  }
  const count = [
    [files.length, U16], // on this disk
    [files.length, U16], // in total
  ] as const;
  const end = header([END_SIGNATURE, U32], [0, U16], [0, U16], ...count, [directorySize, U32], [offset, U32], [0, U16]);
  return new Blob([...parts, ...directory, end], { type: "application/zip" });
}

const deflate = (file: Blob): Promise<Blob> =>
  new Response(file.stream().pipeThrough(new CompressionStream("deflate-raw"))).blob();

/** Encode unsigned integers in little-endian order. Each field is a value and its width in bytes. */
function header(...fields: (readonly [value: number, width: 2 | 4])[]): ArrayBuffer {
  const view = new DataView(new ArrayBuffer(fields.reduce((sum, [, width]) => sum + width, 0)));
  let offset = 0;
  for (const [value, width] of fields) {
    if (width === U16) view.setUint16(offset, value, true);
    else view.setUint32(offset, value, true);
    offset += width;
  }
  return view.buffer;
}
