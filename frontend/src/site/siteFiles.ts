/** Loads the data files that `make site` builds for the static site. */
import { ROOT } from "../routing/routes";

/** A gzip-compressed file of the site. `size` is its compressed size in bytes. */
export interface SiteFile {
  readonly path: string;
  readonly size: number;
}
type Texts = Readonly<Record<string, string>>;

export const MANIFEST = JSON.parse(document.getElementById("manifest")!.textContent) as {
  readonly engine: Readonly<Record<string, SiteFile>>;
  readonly demos: Readonly<Record<string, SiteFile>>;
  readonly start: SiteFile;
};

/** Fetch and decompress a file. If `onBytes` is given, it gets each chunk's size, and the download has low priority. */
export async function fetchFile({ path }: SiteFile, onBytes?: (count: number) => void): Promise<Response> {
  const response = await fetch(`${ROOT}/${path}`, { priority: onBytes ? "low" : "high" });
  if (!response.ok) throw new Error(`${path} has status ${response.status}`);
  const counter = new TransformStream<Uint8Array<ArrayBuffer>, BufferSource>({
    transform(piece, out) {
      onBytes?.(piece.length);
      out.enqueue(piece);
    },
  });
  return new Response(response.body!.pipeThrough(counter).pipeThrough(new DecompressionStream("gzip")));
}

/** The REST responses of a fresh server by path, and the source code of the skeleton and example nodes by name. */
export const startData: Promise<{ answers: Texts; skeletons: Texts; examples: Texts }> = fetchFile(MANIFEST.start).then(
  (file) => file.json(),
);
