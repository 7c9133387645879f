/** The files that `make site` puts beside the page. */
import { ROOT } from "../routing/routes";

/** Compressed; `size` in bytes. */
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

/** `onBytes`: gets the size of each piece of a large file, which gives way to the others. */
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

/** Answers of an unused server by path, and sources of nodes by name. */
export const startData: Promise<{ answers: Texts; skeletons: Texts; examples: Texts }> = fetchFile(MANIFEST.start).then(
  (file) => file.json(),
);
