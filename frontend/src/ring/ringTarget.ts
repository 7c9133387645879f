/** Finds the element of a ring that the mouse points at. Thin or small elements are also found from nearby. */
import type { Selection } from "../routing/routes";
import type { DamagedKey } from "../run/damage";
import type { FaultView, KeyView } from "../wire";
import { type Flight, flightAt } from "./flights";
import { MARK_RADIUS } from "./keyMarks";
import type { RingInput } from "./ringContent";
import { nearest, type Point, toPolar, TURN } from "./ringLayout";
import type { RingShapes } from "./ringShapes";

/** An element of the ring that stands for something in the run. */
export type RingTarget =
  { peer: number } | { key: KeyView } | { damaged: DamagedKey } | { fault: FaultView } | { flight: Flight };

/** An element under the mouse. A symbol that is no `RingTarget` is given by the name of its legend entry. */
export type Hovered = RingTarget | { legend: string };

/** How far the mouse may be from the circle of peers or keys, and how far along that circle from a stroke. */
const PEER_REACH = { acrossEm: 1.4, alongPixels: 8 };
const KEY_REACH = { acrossEm: 0.8, alongPixels: 10 };
/** With more messages than this, searching them at each move of the mouse would be too slow. */
const MAX_SEARCHED_FLIGHTS = 1500;

/** Return what `element` stands for, or else a peer, key or message near `mouse`, or null. */
export function findHovered(
  element: Element,
  mouse: Point,
  input: RingInput,
  shapes: RingShapes,
  flights: readonly Flight[],
): Hovered | null {
  const peer = element.closest<SVGElement>("[data-peer]")?.dataset["peer"];
  if (peer) return { peer: Number(peer) };
  const faultIndex = element.closest<SVGElement>("[data-fault-number]")?.dataset["faultNumber"];
  if (faultIndex) return { fault: input.faults[Number(faultIndex)]! };
  const legend = element.closest<SVGElement>("[data-legend]")?.dataset["legend"];
  const symbol = legend ? { legend } : null;
  return findPeerNear(mouse, shapes) ?? symbol ?? findKeyNear(mouse, input, shapes) ?? findFlightNear(mouse, flights);
}

/** Return what a click on `hovered` selects, or null if it cannot be selected. */
export function selectionOf(hovered: Hovered): Selection | null {
  if ("peer" in hovered) return { type: "peer", peer: hovered.peer };
  if ("key" in hovered) return { type: "key", key: hovered.key.key };
  if ("damaged" in hovered) return { type: "key", key: hovered.damaged.key };
  return null;
}

/** Only a crowded ring needs this, because most of its peers are strokes without an element of their own. */
function findPeerNear(mouse: Point, { frame, nodes }: RingShapes): RingTarget | null {
  const { angle, distance } = toPolar(frame, mouse);
  const isOnCircle = Math.abs(distance - frame.radius) < PEER_REACH.acrossEm * frame.em;
  if (!frame.isCrowded || !isOnCircle) return null;
  const drawn = nodes.filter(({ isAbsent }) => !isAbsent);
  const found = nearest(drawn, (node) => node.angle, angle, PEER_REACH.alongPixels / frame.radius);
  return found && { peer: found.peer };
}

function findKeyNear(mouse: Point, { keys, style }: RingInput, { frame, shifted }: RingShapes): RingTarget | null {
  const { angle, distance } = toPolar(frame, mouse);
  const isOnCircle = Math.abs(distance - frame.rim) < KEY_REACH.acrossEm * frame.em;
  if (!style.hasKeyCircle || !isOnCircle) return null;
  const angleOf = ({ position }: KeyView | DamagedKey) => shifted(position! * TURN);
  const marked = [...keys.damage.keys.values()].filter(({ position }) => position !== null);
  const damaged = nearest(marked, angleOf, angle, (MARK_RADIUS * frame.em) / frame.rim);
  if (damaged) return { damaged };
  const key = nearest(keys.listed, angleOf, angle, KEY_REACH.alongPixels / frame.rim);
  return key && { key };
}

function findFlightNear(mouse: Point, flights: readonly Flight[]): RingTarget | null {
  const flight = flights.length > MAX_SEARCHED_FLIGHTS ? null : flightAt(flights, mouse);
  return flight && { flight };
}
