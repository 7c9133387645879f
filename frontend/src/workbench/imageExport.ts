/** Exports a view as a self-contained SVG, or as PNG. */
import { download } from "../ui/download";

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";

/** Style properties that are copied from the style sheets into the image. */
const STYLES = [
  "fill",
  "fill-opacity",
  "fill-rule",
  "stroke",
  "stroke-width",
  "stroke-opacity",
  "stroke-dasharray",
  "stroke-linecap",
  "stroke-linejoin",
  "opacity",
  "color",
  "display",
  "visibility",
  "paint-order",
  "font-family",
  "font-size",
  "font-weight",
  "font-style",
  "text-anchor",
  "dominant-baseline",
  "text-decoration-line",
  "letter-spacing",
  "transform",
  "transform-origin",
] as const;

export interface ImageDetails {
  readonly run: string;
  readonly seed: number;
  readonly tick: number;
  readonly view: string;
}

/** Return a file name such as `ringscope-read-seed42-tick226-ring`, valid on every file system. */
export const imageName = ({ run, seed, tick, view }: ImageDetails): string =>
  `ringscope-${run.replace(/[^\p{L}\p{M}\p{N}_-]+/gu, "-")}-seed${seed}-tick${tick}-${view}`;

/** The margin around the image and the height of the caption, in pixels. */
const [MARGIN, CAPTION_HEIGHT] = [16, 20];

/** Combine all SVG and canvas elements in `view` into one image with a caption. Throws if none is visible. */
function viewToSvg(view: Element, caption: string): SVGSVGElement {
  const frame = view.getBoundingClientRect();
  const image = document.createElementNS(SVG_NAMESPACE, "svg");
  const [width, height] = [Math.ceil(frame.width) + 2 * MARGIN, Math.ceil(frame.height) + CAPTION_HEIGHT + 2 * MARGIN];
  image.setAttribute("width", String(width));
  image.setAttribute("height", String(height));
  image.setAttribute("viewBox", `${-MARGIN} ${-MARGIN} ${width} ${height}`);
  image.append(backgroundRect(view), captionOf(view, caption, height - 2 * MARGIN));
  // Skip the icons that are nested in another drawing or in an open menu.
  for (const drawing of view.querySelectorAll<SVGSVGElement | HTMLCanvasElement>("canvas, svg")) {
    if (drawing.parentElement?.closest("svg, [role=dialog]")) continue;
    const box = drawing.getBoundingClientRect();
    if (!box.width || !box.height) continue;
    const part = drawing instanceof HTMLCanvasElement ? imageOf(drawing) : copyOf(drawing);
    part.setAttribute("x", String(box.left - frame.left));
    part.setAttribute("y", String(box.top - frame.top));
    part.setAttribute("width", String(box.width));
    part.setAttribute("height", String(box.height));
    image.append(part);
  }
  if (!image.querySelector("svg, image")) throw new Error("The view is still loading: try again in a moment.");
  for (const text of view.querySelectorAll("[data-picture-text]")) image.append(svgTextOf(text, frame));
  return image;
}

function captionOf(view: Element, caption: string, y: number): SVGTextElement {
  const { color, fontFamily } = getComputedStyle(view);
  const text = document.createElementNS(SVG_NAMESPACE, "text");
  text.setAttribute("y", String(y));
  text.setAttribute("style", `font-family:${fontFamily};font-size:13px;fill:${color}`.replaceAll('"', "'"));
  text.textContent = caption;
  return text;
}

/** Convert an HTML label to SVG text at the same position. `frame` is the bounding box of the exported view. */
function svgTextOf(element: Element, frame: DOMRect): SVGTextElement {
  const [box, style] = [element.getBoundingClientRect(), getComputedStyle(element)];
  const isRightAligned = style.textAlign === "right" || style.textAlign === "end";
  const text = document.createElementNS(SVG_NAMESPACE, "text");
  text.setAttribute("x", String((isRightAligned ? box.right : box.left) - frame.left));
  text.setAttribute("y", String((box.top + box.bottom) / 2 - frame.top));
  text.setAttribute("text-anchor", isRightAligned ? "end" : "start");
  text.setAttribute("dominant-baseline", "central");
  text.setAttribute(
    "style",
    ["font-family", "font-size", "font-weight"]
      .map((name) => `${name}:${style.getPropertyValue(name)}`)
      .concat(`fill:${style.color}`)
      .join(";")
      .replaceAll('"', "'"),
  );
  text.textContent = element.textContent;
  return text;
}

function backgroundRect(view: Element): SVGRectElement {
  const rect = document.createElementNS(SVG_NAMESPACE, "rect");
  rect.setAttribute("x", String(-MARGIN));
  rect.setAttribute("y", String(-MARGIN));
  rect.setAttribute("width", "100%");
  rect.setAttribute("height", "100%");
  rect.setAttribute("fill", backgroundOf(view));
  return rect;
}

/** Return the first non-transparent background colour of the element or its ancestors, or else white. */
function backgroundOf(view: Element): string {
  for (let element: Element | null = view; element; element = element.parentElement) {
    const colour = getComputedStyle(element).backgroundColor;
    if (colour && colour !== "transparent" && !/, 0\)$/.test(colour)) return colour;
  }
  return "white";
}

function imageOf(canvas: HTMLCanvasElement): SVGImageElement {
  const image = document.createElementNS(SVG_NAMESPACE, "image");
  image.setAttribute("href", canvas.toDataURL("image/png"));
  image.setAttribute("preserveAspectRatio", "none");
  image.setAttribute("style", `image-rendering: ${getComputedStyle(canvas).imageRendering}`);
  return image;
}

/** Return a copy of the drawing with its computed styles inlined. */
function copyOf(drawing: SVGSVGElement): SVGElement {
  const copy = drawing.cloneNode(true) as SVGSVGElement;
  inlineStyles(drawing, copy);
  copy.removeAttribute("class");
  if (!copy.hasAttribute("viewBox")) {
    const { width, height } = drawing.getBoundingClientRect();
    copy.setAttribute("viewBox", `0 0 ${width} ${height}`);
  }
  return copy;
}

function inlineStyles(original: Element, copy: Element): void {
  const style = getComputedStyle(original);
  // Some SVG renderers drop clipped elements with `transform: none`.
  const names = style.transform === "none" ? STYLES.filter((name) => !name.startsWith("transform")) : STYLES;
  const styles = names.map((name) => `${name}:${style.getPropertyValue(name)}`);
  copy.setAttribute("style", styles.join(";").replaceAll('"', "'"));
  copy.removeAttribute("tabindex");
  for (let i = 0; i < original.children.length; i++) inlineStyles(original.children[i]!, copy.children[i]!);
}

const serializeSvg = (image: SVGSVGElement): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n${new XMLSerializer().serializeToString(image)}`;

/** Render the image as PNG, enlarged by `scale`. */
async function pngOf(svg: SVGSVGElement, scale = 2): Promise<Blob> {
  const image = new Image();
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(serializeSvg(svg))}`;
  await image.decode();
  const canvas = document.createElement("canvas");
  canvas.width = svg.width.baseVal.value * scale;
  canvas.height = svg.height.baseVal.value * scale;
  const context = canvas.getContext("2d")!;
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return new Promise((resolve, reject) =>
    canvas.toBlob((blob) => (blob ? resolve(blob) : reject(new Error("The image is too large."))), "image/png"),
  );
}

/** Download the drawings in `view` as one image, with `caption` below. `name` is the file name without extension. */
export async function saveImage(view: Element, format: "svg" | "png", name: string, caption: string): Promise<void> {
  const image = viewToSvg(view, caption);
  const file = format === "svg" ? new Blob([serializeSvg(image)], { type: "image/svg+xml" }) : await pngOf(image);
  download(`${name}.${format}`, file);
}
