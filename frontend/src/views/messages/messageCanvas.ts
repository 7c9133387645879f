/** Draws the space-time diagram of messages on a canvas. Start reading at `drawMessages`, which paints all layers. */
import { requestOf } from "../../run/operations";
import type { MessageFate, MessageRole } from "../../run/messages";
import { type Hue, HUES } from "../../ui/hues";
import { hasFailed } from "../../run/operations";
import type { MessageWindow, MembershipChange, ExplanationStep } from "../../wire";
import {
  type Axis,
  columnOf,
  edgeOf,
  labelledTicks,
  placeBarLabels,
  type LaneLayout,
  middleOf,
  peersAt,
  rowsOf,
  yOf,
} from "./messageLayout";
import {
  type OperationSpan,
  type Cell,
  countBars,
  type MessageLine,
  linesOfExplanation,
  type MessageScene,
  type ExplainedMessages,
} from "./messageScene";
import type { PeerInterval } from "./messageTexts";

// --- styles ---

const TOKENS = [
  "surface",
  "sunk",
  "line",
  "line-strong",
  "text",
  "quiet",
  "faint",
  "accent",
  "accent-soft",
  "on-accent",
  "alive",
  "suspect",
  "failed",
  "failed-soft",
  "gossip",
  "query",
  "write",
  "reply",
  "repair",
  ...HUES,
] as const;
type CanvasColors = Readonly<Record<(typeof TOKENS)[number], string>>;

/** Return all colours that the diagram uses. `token` returns the theme's colour with a given name. */
export const canvasColors = (token: (name: string) => string): CanvasColors =>
  Object.fromEntries(TOKENS.map((name) => [name, token(name)])) as CanvasColors;

type ArrowHead = "filled" | "open" | "square" | "dot";

interface Style {
  readonly width: number;
  readonly alpha: number;
  readonly head: ArrowHead;
  readonly dash: readonly number[];
}

const HEADS: readonly ArrowHead[] = ["filled", "open", "square", "dot"];
const hueStyle = (i: number): Style => ({
  width: 1.25,
  alpha: 0.9,
  head: HEADS[i % HEADS.length]!,
  dash: i < HEADS.length ? [] : [7, 2],
});

/**
 * The line style of each message role. Styles differ in width, dashes and arrow head, so colour is not the only cue.
 */
export const STYLES: Readonly<Record<MessageRole, Style>> = {
  gossip: { width: 0.75, alpha: 0.7, head: "dot", dash: [] },
  query: { width: 1.5, alpha: 1, head: "filled", dash: [] },
  write: { width: 2.75, alpha: 1, head: "filled", dash: [] },
  reply: { width: 1.25, alpha: 0.85, head: "open", dash: [] },
  repair: { width: 1.5, alpha: 0.9, head: "square", dash: [7, 2, 2, 2] },
  ...(Object.fromEntries(HUES.map((hue, i) => [hue, hueStyle(i)])) as Record<Hue, Style>),
};

/** Dash pattern of held and late messages. */
const LATE: readonly number[] = [2, 4];

const ROLES: readonly MessageRole[] = ["gossip", "repair", "reply", "query", "write", ...HUES];
const FATES: readonly MessageFate[] = ["arrives", "lost", "cut", "held"];

// --- all layers ---

/** The parts of the diagram to emphasise. */
interface Highlights {
  /** The messages of the open explanation, or null. If it is set, all other messages are faded. */
  readonly slice: ExplainedMessages | null;
  readonly focus: MessageLine | null;
  /** Transaction number of the explained or selected operation. */
  readonly explained: number | null;
  /** Index of the open step of the explanation. */
  readonly step: number | null;
  readonly selected: number | null;
}

/** Clear the canvas and paint the whole diagram, from the background to the highlights. */
export function drawMessages(
  pen: Pen,
  context: DrawingContext,
  scene: MessageScene,
  { slice, focus, explained, step, selected }: Highlights,
): void {
  const { messages, lines, intervals } = scene;
  const faded = slice !== null;
  pen.fillStyle = context.colors.surface;
  pen.fillRect(0, 0, 1e5, 1e5);
  paintTicks(pen, context);
  if (messages) paintCounts(pen, context, messages);
  paintLanes(pen, context, intervals, selected);
  if (scene.cells.length) paintCells(pen, context, scene.cells);
  if (context.lanes.block > 1) paintDepartures(pen, context, intervals);
  paintLines(pen, context, slice ? lines.filter((line) => !slice.ids.has(line.id)) : lines, faded);
  paintOperations(pen, context, scene.bars, faded, explained);
  paintMoments(pen, context, messages?.moments ?? [], faded);
  paintCursor(pen, context);
  if (slice) paintLines(pen, context, linesOfExplanation(slice, lines, context.lanes, context.axis), false, true);
  if (focus) paintFocus(pen, context, focus);
  if (slice) paintSteps(pen, context, slice.steps, step);
}

// --- helpers ---

type Pen = CanvasRenderingContext2D;

interface DrawingContext {
  readonly axis: Axis;
  readonly lanes: LaneLayout;
  readonly colors: CanvasColors;
  /** Factor of all sizes. */
  readonly scale: number;
  /** The height in pixels of the bar chart of message counts above the lanes. */
  readonly strip: number;
  /** Number of ticks computed so far. */
  readonly live: number;
  /** Number of the snapshot at the cursor. */
  readonly cursor: number;
}

/** Call `draw` with a clip region that protects the peer labels on the left. */
const clipped = (pen: Pen, { axis }: DrawingContext, draw: () => void): void => {
  pen.save();
  pen.beginPath();
  pen.rect(axis.left, 0, axis.width, 1e5);
  pen.clip();
  draw();
  pen.restore();
};

const font = (context: DrawingContext, size = 13, weight = 400): string =>
  `${weight} ${size * context.scale}px system-ui, sans-serif`;

function cross(pen: Pen, x: number, y: number, size: number, color: string, width: number): void {
  pen.strokeStyle = color;
  pen.lineWidth = width;
  pen.beginPath();
  pen.moveTo(x - size, y - size);
  pen.lineTo(x + size, y + size);
  pen.moveTo(x + size, y - size);
  pen.lineTo(x - size, y + size);
  pen.stroke();
}

/** Draw text with an outline in the colour `ground`, so that it stays legible on top of lines. */
function label(pen: Pen, text: string, x: number, y: number, color: string, ground: string): void {
  pen.lineJoin = "round";
  pen.strokeStyle = ground;
  pen.lineWidth = 3;
  pen.strokeText(text, x, y);
  pen.fillStyle = color;
  pen.fillText(text, x, y);
}

// --- ticks, lanes, operations, density ---

function paintTicks(pen: Pen, context: DrawingContext): void {
  const { axis, lanes, colors, scale } = context;
  const bottom = lanes.top + lanes.height;
  clipped(pen, context, () => {
    // Highlight the last tick in the current snapshot.
    pen.fillStyle = colors["accent-soft"];
    pen.fillRect(edgeOf(axis, context.cursor - 1), 0, columnOf(axis), bottom);
    pen.strokeStyle = colors.line;
    pen.lineWidth = 1;
    pen.beginPath();
    for (const tick of labelledTicks(axis, 40 * scale)) {
      const x = Math.round(middleOf(axis, tick)) + 0.5;
      pen.moveTo(x, 18 * scale);
      pen.lineTo(x, bottom);
    }
    pen.stroke();
    pen.fillStyle = colors.sunk;
    pen.fillRect(edgeOf(axis, context.live), 0, 1e5, bottom);
    pen.fillStyle = colors.quiet;
    pen.font = font(context);
    pen.textAlign = "center";
    pen.textBaseline = "middle";
    for (const tick of labelledTicks(axis, 40 * scale)) pen.fillText(String(tick), middleOf(axis, tick), 10 * scale);
  });
}

function paintCursor(pen: Pen, context: DrawingContext): void {
  const { axis, lanes, colors, scale } = context;
  clipped(pen, context, () => {
    const x = edgeOf(axis, context.cursor);
    pen.strokeStyle = colors.accent;
    pen.fillStyle = colors.accent;
    pen.lineWidth = 2 * scale;
    pen.beginPath();
    pen.moveTo(x, 2 * scale);
    pen.lineTo(x, lanes.top + lanes.height);
    pen.stroke();
    pen.beginPath();
    pen.moveTo(x - 5 * scale, 0);
    pen.lineTo(x + 5 * scale, 0);
    pen.lineTo(x, 7 * scale);
    pen.fill();
  });
}

/** Draw the bar chart of messages per tick. It also counts messages that the server omitted because of the limit. */
function paintCounts(pen: Pen, context: DrawingContext, messages: MessageWindow): void {
  const { axis, colors, strip, lanes, scale } = context;
  const step = Math.max(1, Math.ceil((3 * scale) / columnOf(axis)));
  const bars = countBars(messages, step);
  const most = Math.max(1, ...bars.map((bar) => bar.count));
  const foot = lanes.top - 4 * scale;
  clipped(pen, context, () => {
    pen.fillStyle = colors.faint;
    const width = Math.max(1, Math.min(14 * scale, columnOf(axis) * step - 2));
    for (const { tick, count } of bars) {
      if (!count) continue;
      const height = Math.max(1.5 * scale, (count / most) * strip);
      pen.fillRect(edgeOf(axis, tick + step / 2) - width / 2, foot - height, width, height);
    }
  });
  pen.fillStyle = colors.quiet;
  pen.font = font(context);
  pen.textAlign = "right";
  pen.textBaseline = "middle";
  if (bars.some((bar) => bar.count))
    pen.fillText(`≤ ${most.toLocaleString("en")}`, axis.left - 6 * scale, foot - strip / 2);
}

function paintLanes(
  pen: Pen,
  context: DrawingContext,
  intervals: readonly PeerInterval[],
  selected: number | null,
): void {
  const { axis, lanes, colors, scale } = context;
  const rows = rowsOf(lanes);
  const every = Math.ceil((13 * scale) / lanes.pitch);
  pen.textAlign = "right";
  pen.textBaseline = "middle";
  for (let row = 0; row < rows; row++) {
    const y = lanes.top + (row + 0.5) * lanes.pitch;
    const [first, last] = peersAt(lanes, row);
    pen.strokeStyle = lanes.block > 1 ? colors.line : colors["line-strong"];
    pen.lineWidth = 1;
    pen.beginPath();
    pen.moveTo(axis.left, Math.round(y) + 0.5);
    pen.lineTo(axis.left + axis.width, Math.round(y) + 0.5);
    pen.stroke();
    if (row % every && first !== selected) continue;
    pen.fillStyle = first === selected ? colors.accent : colors.quiet;
    pen.font = font(context, 13, first === selected ? 700 : 400);
    pen.fillText(lanes.block > 1 ? `${first}–${last}` : String(first), axis.left - 6 * scale, y);
  }
  if (lanes.block === 1)
    clipped(pen, context, () => intervals.forEach((interval) => paintInterval(pen, context, interval)));
}

/** Mark a period on a peer's lane: hatched if the peer is down, a double line if paused, and dashed if slow. */
function paintInterval(pen: Pen, context: DrawingContext, { peer, how, from, to }: PeerInterval): void {
  const { axis, lanes, colors, scale } = context;
  const y = yOf(lanes, peer);
  if (y === undefined) return;
  const x1 = Math.max(axis.left - 2, middleOf(axis, from));
  const x2 = Math.min(axis.left + axis.width + 2, to === null ? edgeOf(axis, context.live) : middleOf(axis, to));
  if (x2 <= x1) return;
  const half = how === "down" ? Math.min(lanes.pitch * 0.36, 9 * scale) : 1.5;
  pen.fillStyle = colors.surface;
  pen.fillRect(x1, y - half, x2 - x1, 2 * half);
  pen.lineWidth = scale;
  if (how === "down") {
    hatch(pen, x1, x2, y, half, colors, scale);
    if (middleOf(axis, from) >= axis.left)
      cross(pen, middleOf(axis, from), y, Math.min(5 * scale, half + 1), colors.failed, 2.25 * scale);
    return;
  }
  pen.strokeStyle = colors.quiet;
  pen.beginPath();
  if (how === "slow") pen.setLineDash([6 * scale, 6 * scale]);
  for (const gap of how === "paused" ? [-2.5 * scale, 2.5 * scale] : [0]) {
    pen.moveTo(x1, y + gap);
    pen.lineTo(x2, y + gap);
  }
  pen.stroke();
  pen.setLineDash([]);
}

function hatch(pen: Pen, x1: number, x2: number, y: number, half: number, colors: CanvasColors, scale: number): void {
  pen.save();
  pen.beginPath();
  pen.rect(x1, y - half, x2 - x1, 2 * half);
  pen.clip();
  pen.fillStyle = colors["failed-soft"];
  pen.globalAlpha = 0.45;
  pen.fill();
  pen.strokeStyle = colors.failed;
  pen.globalAlpha = 0.35;
  pen.beginPath();
  const step = 6 * scale;
  for (let x = Math.floor(x1 / step) * step - 2 * half; x < x2; x += step) {
    pen.moveTo(x, y + half);
    pen.lineTo(x + 2 * half, y - half);
  }
  pen.stroke();
  pen.restore();
}

/** Draw the heat map that replaces lines when peers share lanes. Darker means more messages, and red shows losses. */
function paintCells(pen: Pen, context: DrawingContext, cells: readonly Cell[]): void {
  const { axis, lanes, colors } = context;
  const share = (count: number, most: number) => Math.log1p(count) / Math.log1p(Math.max(1, most));
  const gossip = Math.max(...cells.map((cell) => cell.gossip));
  const store = Math.max(...cells.map((cell) => cell.sent - cell.gossip));
  const fill = (cell: Cell, color: string, alpha: number, cellHeight = lanes.pitch - 2) => {
    pen.globalAlpha = alpha;
    pen.fillStyle = color;
    pen.fillRect(
      edgeOf(axis, cell.tick),
      lanes.top + (cell.row + 1) * lanes.pitch - 1 - cellHeight,
      columnOf(axis) + 0.5,
      cellHeight,
    );
  };
  clipped(pen, context, () => {
    for (const cell of cells) {
      const { sent, lost } = cell;
      if (cell.gossip) fill(cell, colors.gossip, 0.5 * share(cell.gossip, gossip));
      if (sent > cell.gossip) fill(cell, colors.query, 0.15 + 0.85 * share(sent - cell.gossip, store));
      if (lost) fill(cell, colors.failed, 1, Math.max(1.5, (lost / sent) * (lanes.pitch - 2)));
    }
    pen.globalAlpha = 1;
  });
}

/** Draw a cross wherever a peer in a shared lane crashed or left. */
function paintDepartures(pen: Pen, context: DrawingContext, intervals: readonly PeerInterval[]): void {
  const size = Math.min(4 * context.scale, context.lanes.pitch * 0.35);
  clipped(pen, context, () => {
    for (const { peer, how, from } of intervals) {
      const y = yOf(context.lanes, peer);
      if (how !== "down" || y === undefined) continue;
      cross(pen, middleOf(context.axis, from), y, size, context.colors.surface, 5 * context.scale);
      cross(pen, middleOf(context.axis, from), y, size, context.colors.failed, 2.25 * context.scale);
    }
  });
}

/**
 * Draw each operation as a labelled bar from its start to its end, coloured by its outcome.
 *
 * If `faded` is true, all bars are faded except that of the transaction `explained`.
 */
function paintOperations(
  pen: Pen,
  context: DrawingContext,
  bars: readonly OperationSpan[],
  faded: boolean,
  explained: number | null,
): void {
  const { lanes, colors, scale } = context;
  const barHeight = Math.max(3 * scale, Math.min(6 * scale, lanes.pitch / 4));
  clipped(pen, context, () => {
    pen.font = font(context, 13, 600);
    const labels = [];
    for (const { operation, judgement, count, x1, x2, y } of bars) {
      pen.globalAlpha = faded && operation.transaction !== explained ? 0.3 : 1;
      const bad = hasFailed(operation) || judgement === "wrong";
      const color =
        operation.outcome === null || judgement === "expected" ? colors.quiet : bad ? colors.failed : colors.alive;
      pen.fillStyle = color;
      pen.beginPath();
      pen.roundRect(
        x1 - barHeight / 2,
        y - barHeight / 2,
        Math.max(barHeight, x2 - x1 + barHeight),
        barHeight,
        barHeight / 2,
      );
      pen.fill();
      if (operation.transaction === explained) {
        pen.strokeStyle = colors.accent;
        pen.lineWidth = 2 * scale;
        pen.beginPath();
        pen.roundRect(
          x1 - barHeight,
          y - barHeight,
          Math.max(barHeight, x2 - x1) + 2 * barHeight,
          2 * barHeight,
          barHeight,
        );
        pen.stroke();
      }
      if (bad && x2 - x1 > 8) cross(pen, x2, y, 4.5 * scale, color, 2.25 * scale);
      if (lanes.pitch < 26 * scale) continue;
      const words = count > 1 ? `${count} ${operation.kind}s` : requestOf(operation);
      const outcome =
        judgement === "wrong" ? "wrong answer" : `${operation.outcome}${judgement ? ", as the test requires" : ""}`;
      const text = bad ? `${words} · ${outcome}` : words;
      const [x, width] = [Math.max(x1, context.axis.left) + 4 * scale, pen.measureText(text).width + 6 * scale];
      const weight = operation.transaction === explained ? 2 : Number(bad);
      labels.push({ text, x, y, width, color, weight, alpha: pen.globalAlpha });
    }
    pen.textAlign = "left";
    labels.sort((a, b) => b.weight - a.weight);
    for (const { text, x, y, color, alpha, isBelow } of placeBarLabels(labels, lanes.pitch >= 40 * scale)) {
      pen.globalAlpha = alpha;
      pen.textBaseline = isBelow ? "top" : "bottom";
      label(pen, text, x, y + (isBelow ? 3 * scale + barHeight / 2 : -scale - barHeight / 2), color, colors.surface);
    }
    pen.globalAlpha = 1;
  });
}

// --- messages, suspicions and steps of an explanation ---

/** Draw message lines. All lines of one style go into a single canvas path, which is fast even for thousands. */
function paintLines(
  pen: Pen,
  context: DrawingContext,
  lines: readonly MessageLine[],
  faded: boolean,
  bold = false,
): void {
  const gossipOpacity = Math.max(0.3, Math.min(1, 500 / Math.max(1, lines.length)));
  clipped(pen, context, () => {
    for (const role of ROLES)
      for (const fate of FATES)
        for (const late of [false, true])
          for (const copy of [false, true]) {
            const sameStyle = lines.filter(
              (line) => line.role === role && line.fate === fate && line.isLate === late && line.isDuplicate === copy,
            );
            if (!sameStyle.length) continue;
            pen.globalAlpha = faded ? 0.14 : bold ? 1 : STYLES[role].alpha * (role === "gossip" ? gossipOpacity : 1);
            stroke(pen, context, sameStyle, role, late, (copy ? 0.5 : 1) * (bold ? (role === "gossip" ? 3 : 1.6) : 1));
            if (!faded) paintLineEnds(pen, context, sameStyle, role, fate);
          }
    pen.globalAlpha = 1;
  });
}

function stroke(
  pen: Pen,
  { colors, scale }: DrawingContext,
  lines: readonly MessageLine[],
  role: MessageRole,
  late: boolean,
  weight: number,
): void {
  pen.strokeStyle = colors[role];
  pen.lineWidth = STYLES[role].width * weight * scale;
  pen.setLineDash((late ? LATE : STYLES[role].dash).map((n) => n * scale));
  pen.beginPath();
  for (const line of lines) trace(pen, line);
  pen.stroke();
  pen.setLineDash([]);
}

/** Add a message's line to the current path. The line is curved if a peer sends the message to itself. */
function trace(pen: Pen, { x1, y1, x2, y2 }: MessageLine): void {
  pen.moveTo(x1, y1);
  if (y1 === y2) pen.quadraticCurveTo((x1 + x2) / 2, y1 - (x2 - x1) / 2, x2, y2);
  else pen.lineTo(x2, y2);
}

function paintLineEnds(
  pen: Pen,
  { colors, scale }: DrawingContext,
  lines: readonly MessageLine[],
  role: MessageRole,
  fate: MessageFate,
): void {
  if (fate === "arrives") {
    pen.fillStyle = pen.strokeStyle = colors[role];
    pen.lineWidth = 1.25 * scale;
    for (const line of lines) head(pen, line, STYLES[role].head, scale);
    return;
  }
  for (const line of lines) {
    if (fate === "lost") cross(pen, line.x2, line.y2, 3.5 * scale, colors.failed, 1.75 * scale);
    else if (fate === "cut") bar(pen, line, 5 * scale, colors.failed, 2.25 * scale);
    else ring(pen, line.x2, line.y2, 3 * scale, colors[role], colors.surface, 1.5 * scale);
  }
}

const angleOf = ({ x1, y1, x2, y2 }: MessageLine): number => (y1 === y2 ? Math.PI / 4 : Math.atan2(y2 - y1, x2 - x1));

function head(pen: Pen, line: MessageLine, kind: ArrowHead, scale: number): void {
  const size = (kind === "dot" ? 1.75 : kind === "square" ? 3 : 6.5) * scale;
  pen.save();
  pen.translate(line.x2, line.y2);
  pen.rotate(angleOf(line));
  pen.beginPath();
  if (kind === "dot") pen.arc(0, 0, size, 0, 7);
  else if (kind === "square") pen.rect(-2 * size, -size, 2 * size, 2 * size);
  else {
    pen.moveTo(-size, -size * 0.5);
    pen.lineTo(0, 0);
    pen.lineTo(-size, size * 0.5);
  }
  if (kind === "open") pen.stroke();
  else pen.fill();
  pen.restore();
}

/** Draw a short bar across the end of a line, which marks a message on a cut link. */
function bar(pen: Pen, line: MessageLine, size: number, color: string, width: number): void {
  const across = angleOf(line) + Math.PI / 2;
  const [dx, dy] = [Math.cos(across) * size, Math.sin(across) * size];
  pen.strokeStyle = color;
  pen.lineWidth = width;
  pen.beginPath();
  pen.moveTo(line.x2 - dx, line.y2 - dy);
  pen.lineTo(line.x2 + dx, line.y2 + dy);
  pen.stroke();
}

function ring(pen: Pen, x: number, y: number, size: number, color: string, ground: string, width: number): void {
  pen.beginPath();
  pen.arc(x, y, size, 0, 7);
  pen.fillStyle = ground;
  pen.fill();
  pen.strokeStyle = color;
  pen.lineWidth = width;
  pen.stroke();
}

/** Draw the message that the mouse or the keyboard has selected, in bold and with a halo. */
function paintFocus(pen: Pen, context: DrawingContext, line: MessageLine): void {
  clipped(pen, context, () => {
    pen.strokeStyle = context.colors.accent;
    pen.globalAlpha = 0.3;
    pen.lineWidth = 9 * context.scale;
    pen.lineCap = "round";
    pen.beginPath();
    trace(pen, line);
    pen.stroke();
    pen.globalAlpha = 1;
    pen.lineCap = "butt";
  });
  paintLines(pen, context, [line], false, true);
}

/** Draw a hollow diamond where a peer suspects a member, and a filled diamond where it removes a member. */
function paintMoments(pen: Pen, context: DrawingContext, moments: readonly MembershipChange[], faded: boolean): void {
  const size = Math.min(4.5 * context.scale, context.lanes.pitch * 0.4);
  const drawn = new Set<string>();
  clipped(pen, context, () => {
    pen.globalAlpha = faded ? 0.35 : 1;
    for (const { tick, observer, how } of moments) {
      const y = yOf(context.lanes, observer);
      if (y === undefined || how === "trusts") continue;
      // Peers that share a lane often do this in the same tick. One diamond is enough for all of them.
      const place = `${tick}/${y}/${how}`;
      if (drawn.has(place)) continue;
      drawn.add(place);
      const x = middleOf(context.axis, tick);
      pen.beginPath();
      pen.moveTo(x, y - size);
      pen.lineTo(x + size, y);
      pen.lineTo(x, y + size);
      pen.lineTo(x - size, y);
      pen.closePath();
      pen.fillStyle = how === "removes" ? context.colors.failed : context.colors.surface;
      pen.fill();
      pen.strokeStyle = how === "removes" ? context.colors.failed : context.colors.suspect;
      pen.lineWidth = 1.75 * context.scale;
      pen.stroke();
    }
    pen.globalAlpha = 1;
  });
}

/** Draw the numbers of the explanation's steps on the lanes. Steps with the same tick and peer share a badge. */
function paintSteps(pen: Pen, context: DrawingContext, steps: readonly ExplanationStep[], chosen: number | null): void {
  const at = new Map<string, number[]>();
  steps.forEach((step, i) => {
    for (const peer of step.peers) {
      const name = `${step.tick}/${peer}`;
      at.set(name, [...(at.get(name) ?? []), i]);
    }
  });
  clipped(pen, context, () => {
    for (const [name, numbers] of at) {
      const [tick, peer] = name.split("/").map(Number);
      const y = yOf(context.lanes, peer!);
      if (y === undefined) continue;
      const part = numbers.some((i) => steps[i]!.part === "root")
        ? "root"
        : numbers.some((i) => steps[i]!.part === "effect")
          ? "effect"
          : "cause";
      badge(pen, context, middleOf(context.axis, tick!), y, numbers, part, chosen !== null && numbers.includes(chosen));
    }
  });
}

function badge(
  pen: Pen,
  context: DrawingContext,
  x: number,
  y: number,
  numbers: readonly number[],
  part: string,
  chosen: boolean,
): void {
  const { colors, scale } = context;
  const shown = numbers.slice(0, numbers.length > 3 ? 2 : 3).map((i) => i + 1);
  const text = shown.join(" ") + (numbers.length > shown.length ? " …" : "");
  pen.font = font(context, 13, 700);
  const badgeHeight = 15 * scale;
  const badgeWidth = Math.max(badgeHeight, pen.measureText(text).width + 8 * scale);
  const color = badgeColor(part, colors);
  pen.beginPath();
  pen.roundRect(x - badgeWidth / 2, y - badgeHeight / 2, badgeWidth, badgeHeight, badgeHeight / 2);
  pen.fillStyle = part === "root" || chosen ? color : colors.surface;
  pen.fill();
  pen.strokeStyle = color;
  pen.lineWidth = (chosen ? 3 : 1.75) * scale;
  pen.stroke();
  pen.fillStyle = part === "root" || chosen ? colors.surface : color;
  pen.textAlign = "center";
  pen.textBaseline = "middle";
  pen.fillText(text, x, y + 0.5 * scale);
}

const badgeColor = (part: string, colors: CanvasColors): string => (part === "root" ? colors.failed : colors.text);
