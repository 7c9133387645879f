/** The visible part of an axis, and the gestures that change it. */
import type { Attachment } from "svelte/attachments";
import { on } from "svelte/events";
import { isTyping } from "./keyboard";

export const ZOOM_HINT = "Zoom: wheel, pinch, or z and Shift Z; 0 shows all";

export class Zoom {
  /** null: the whole axis, also when it grows. */
  private part: readonly [from: number, to: number] | null = $state.raw(null);

  /** `whole`: the ends of the axis; `least`: the shortest part of it, by default a hundredth. */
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

  /** Return the place of a value: from 0 to 1 if it is visible. */
  shareOf(value: number): number {
    return (value - this.from) / this.span;
  }

  valueAt(share: number): number {
    return this.from + share * this.span;
  }

  shows(value: number): boolean {
    return value >= this.from && value <= this.to;
  }

  /** Magnify by `factor`; the value `around` keeps its place. */
  by(factor: number, around: number): void {
    const [first, last] = this.whole();
    const span = Math.max(this.least ?? (last - first) / 100, this.span / factor);
    this.show(around - this.shareOf(around) * span, span);
  }

  pan(distance: number): void {
    this.show(this.from + distance, this.span);
  }

  /** Move to a value, if it is out of sight. */
  reveal(value: number): void {
    if (!this.shows(value)) this.pan(value - this.valueAt(0.5));
  }

  reset(): void {
    this.part = null;
  }

  /** Return what each key does. */
  keys(around: number): Record<string, () => void> {
    return { z: () => this.by(2, around), Z: () => this.by(0.5, around), 0: () => this.reset() };
  }

  private show(from: number, span: number): void {
    const [first, last] = this.whole();
    const start = Math.max(first, Math.min(from, last - span));
    this.part = span >= 0.999 * (last - first) ? null : [start, start + span];
  }
}

/** Pixels of the wheel that double the size; a touchpad reports a pinch as a few with the control key. */
const [WHEEL, PINCH] = [200, 70];

const isScrolled = (element: Element | null): boolean =>
  element !== null && (element.scrollTop > 0 || isScrolled(element.parentElement));

/** Zoom by wheel, two fingers and keys. `valueAt`: of pixels from the element's left edge; `focus`: the value that keys zoom to. */
export function zoomable(zoom: Zoom, valueAt: (x: number) => number, focus: () => number): Attachment<HTMLElement> {
  return (element) => {
    const under = (clientX: number) => valueAt(clientX - element.getBoundingClientRect().left);
    let fingers: { middle: number; apart: number } | null = null;

    function wheel(event: WheelEvent) {
      const { deltaX, deltaY, ctrlKey, shiftKey, clientX } = event;
      const pans = shiftKey || Math.abs(deltaX) > Math.abs(deltaY);
      // Whoever scrolls past a chart does not want to zoom.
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
