/** Zooming and panning along a chart's axis, by mouse wheel, touch and keyboard. */
import type { Attachment } from "svelte/attachments";
import { on } from "svelte/events";
import { isTyping } from "./keyboard";

export const ZOOM_HINT =
  "Zoom with the mouse wheel, two fingers, or the keys z and Shift Z. Press 0 to show everything";

/** The range of an axis that is currently visible. */
export class Zoom {
  /** The visible range, or null to show the whole axis, even as it grows. */
  private part: readonly [from: number, to: number] | null = $state.raw(null);

  /** `whole` returns the ends of the axis. `least` is the smallest visible span, by default 1% of the axis. */
  constructor(
    private readonly whole: () => readonly [from: number, to: number],
    private readonly least?: number,
  ) {}

  get from(): number {
    return (this.part ?? this.whole())[0];
  }

  get to(): number {
    return (this.part ?? this.whole())[1];
  }

  get span(): number {
    return this.to - this.from;
  }

  get isZoomed(): boolean {
    return this.part !== null;
  }

  /** Return the relative position of `value` in the visible range, from 0 at the left edge to 1 at the right edge. */
  shareOf(value: number): number {
    return (value - this.from) / this.span;
  }

  valueAt(share: number): number {
    return this.from + share * this.span;
  }

  shows(value: number): boolean {
    return value >= this.from && value <= this.to;
  }

  /** Zoom in by `factor`, or out if it is below 1. The value `around` stays at the same position on screen. */
  by(factor: number, around: number): void {
    const [first, last] = this.whole();
    const span = Math.max(this.least ?? (last - first) / 100, this.span / factor);
    this.show(around - this.shareOf(around) * span, span);
  }

  pan(distance: number): void {
    this.show(this.from + distance, this.span);
  }

  /** If `value` is outside the visible range, pan to centre it. */
  reveal(value: number): void {
    if (!this.shows(value)) this.pan(value - this.valueAt(0.5));
  }

  reset(): void {
    this.part = null;
  }

  /** Return the handlers for the zoom keys, by key name. They zoom in or out around the value `around`, or reset. */
  keys(around: number): Record<string, () => void> {
    return { z: () => this.by(2, around), Z: () => this.by(0.5, around), 0: () => this.reset() };
  }

  private show(from: number, span: number): void {
    const [first, last] = this.whole();
    const start = Math.max(first, Math.min(from, last - span));
    this.part = span >= 0.999 * (last - first) ? null : [start, start + span];
  }
}

/** The wheel distances in pixels that double the zoom. A touchpad reports a pinch as small wheel events with Ctrl. */
const [WHEEL, PINCH] = [200, 70];

const isScrolled = (element: Element | null): boolean =>
  element !== null && (element.scrollTop > 0 || isScrolled(element.parentElement));

/**
 * Return a Svelte attachment that lets the user change `zoom` by mouse wheel, pinch and keyboard.
 *
 * @param valueAt Converts a distance in pixels from the element's left edge to a value on the axis.
 * @param focus Returns the value around which the keys zoom.
 */
export function zoomable(zoom: Zoom, valueAt: (x: number) => number, focus: () => number): Attachment<HTMLElement> {
  return (element) => {
    const under = (clientX: number) => valueAt(clientX - element.getBoundingClientRect().left);
    let fingers: { middle: number; apart: number } | null = null;

    function wheel(event: WheelEvent) {
      const { deltaX, deltaY, ctrlKey, shiftKey, clientX } = event;
      const pans = shiftKey || Math.abs(deltaX) > Math.abs(deltaY);
      // A user who is just scrolling past the chart does not want to zoom.
      if (!ctrlKey && !zoom.isZoomed && (pans || deltaY > 0 || isScrolled(element))) return;
      event.preventDefault();
      if (pans) zoom.pan(valueAt(deltaX || deltaY) - valueAt(0));
      else zoom.by(2 ** (-deltaY / (ctrlKey ? PINCH : WHEEL)), under(clientX));
    }

    function touch(event: TouchEvent) {
      const [a, b, before] = [event.touches[0], event.touches[1], fingers];
      fingers =
        a && b
          ? {
              middle: (a.clientX + b.clientX) / 2,
              apart: Math.hypot(a.clientX - b.clientX, a.clientY - b.clientY) || 1,
            }
          : null;
      if (!fingers || !before || event.type === "touchstart") return;
      event.preventDefault();
      zoom.by(fingers.apart / before.apart, under(before.middle));
      zoom.pan(under(before.middle) - under(fingers.middle));
    }

    function key(event: KeyboardEvent) {
      const action = zoom.keys(focus())[event.key];
      if (!action || isTyping(event)) return;
      event.preventDefault();
      action();
    }

    const removers = [
      on(element, "wheel", wheel, { passive: false }),
      on(element, "touchstart", touch, { passive: true }),
      on(element, "touchmove", touch, { passive: false }),
      on(element, "keydown", key),
    ];
    return () => removers.forEach((remove) => remove());
  };
}
