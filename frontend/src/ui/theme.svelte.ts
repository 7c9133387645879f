/** The light or dark theme, and the theme's colours for drawing on a canvas. */
// The bundler may run this module before the entry point's imports, so it imports the storage fallback itself.
import "./storage";

export type Theme = "system" | "light" | "dark";

const dark = matchMedia("(prefers-color-scheme: dark)");
const stored = localStorage.getItem("theme");

class Colours {
  theme: Theme = $state(stored === "light" || stored === "dark" ? stored : "system");
  private systemDark = $state(dark.matches);
  readonly dark = $derived(this.theme === "system" ? this.systemDark : this.theme === "dark");

  constructor() {
    dark.addEventListener("change", (event) => (this.systemDark = event.matches));
    // A notebook that embeds the page sends its own theme.
    addEventListener("message", ({ source, data }) => {
      if (source !== parent || stored || typeof data?.dark !== "boolean") return;
      this.theme = data.dark ? "dark" : "light";
      this.apply();
    });
    this.apply();
  }

  set(theme: Theme): void {
    this.theme = theme;
    localStorage.setItem("theme", theme);
    this.apply();
  }

  next(): void {
    const order: Theme[] = ["system", "light", "dark"];
    this.set(order[(order.indexOf(this.theme) + 1) % order.length]!);
  }

  /** Return the current value of the CSS colour variable `--<name>`, as an `rgb(…)` string. */
  token(name: string): string {
    const probe = document.createElement("i");
    probe.style.color = `var(--${name})`;
    document.body.append(probe);
    const value = getComputedStyle(probe).color;
    probe.remove();
    return value;
  }

  private apply(): void {
    const root = document.documentElement;
    if (this.theme === "system") delete root.dataset["theme"];
    else root.dataset["theme"] = this.theme;
  }
}

export const colours = new Colours();
export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** The factor by which text is enlarged on very wide screens. Drawings use it to grow with the text. */
class Scale {
  value = $state(this.measure());

  constructor() {
    addEventListener("resize", () => (this.value = this.measure()));
  }

  private measure(): number {
    return parseFloat(getComputedStyle(document.documentElement).fontSize) / 16 || 1;
  }
}

export const scale = new Scale();
