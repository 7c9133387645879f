<script lang="ts" module>
  const SHAPES = {
    play: "M5 3.5v9l8-4.5z",
    pause: "M4 3h3v10H4zM9 3h3v10H9z",
    back: "M11 3.5v9L5 8z",
    forward: "M5 3.5v9L11 8z",
    end: "M10.4 3H12v10h-1.6zM3.5 3.5v9l6-4.5z",
    previous: "M3.5 5l3 3-3 3-3-3zM15 3.5v9L8 8z",
    next: "M12.5 5l3 3-3 3-3-3zM1 3.5v9L8 8z",
    live: "M8 5a3 3 0 1 1 0 6 3 3 0 0 1 0-6z",
    copy: "M5 2h7a1 1 0 0 1 1 1v8h-1.3V3.3H5zM3 4.7h7a1 1 0 0 1 1 1V13a1 1 0 0 1-1 1H3a1 1 0 0 1-1-1V5.7a1 1 0 0 1 1-1zM3.3 6v6.7h6.4V6z",
    sun: "M8 5a3 3 0 1 1 0 6 3 3 0 0 1 0-6zM7.4 1h1.2v2.4H7.4zM7.4 12.6h1.2V15H7.4zM1 7.4h2.4v1.2H1zM12.6 7.4H15v1.2h-2.4zM2.6 3.5l.9-.9 1.7 1.7-.9.9zM10.8 11.7l.9-.9 1.7 1.7-.9.9zM12.5 2.6l.9.9-1.7 1.7-.9-.9zM4.3 10.8l.9.9-1.7 1.7-.9-.9z",
    moon: "M13.5 9.8A6 6 0 0 1 6.2 2.5a6 6 0 1 0 7.3 7.3z",
    system: "M2 3h12v8.2H2zM3.3 4.3v5.6h9.4V4.3zM5 12.4h6v1.3H5z",
    check: "M6.4 12.2 2.6 8.4l1.1-1.1 2.7 2.7 5.9-5.9 1.1 1.1z",
    cross: "m4.3 3.2 3.7 3.7 3.7-3.7 1.1 1.1L9.1 8l3.7 3.7-1.1 1.1L8 9.1l-3.7 3.7-1.1-1.1L6.9 8 3.2 4.3z",
    dash: "M3.5 7.2h9v1.6h-9z",
    alert: "M7.1 2.5h1.8l-.3 7.3H7.4zM8 11.3a1.15 1.15 0 1 1 0 2.3 1.15 1.15 0 0 1 0-2.3z",
    dots: "M2 8a1.4 1.4 0 1 1 2.8 0A1.4 1.4 0 0 1 2 8zm4.6 0a1.4 1.4 0 1 1 2.8 0 1.4 1.4 0 0 1-2.8 0zm4.6 0A1.4 1.4 0 1 1 14 8a1.4 1.4 0 0 1-2.8 0z",
    share: "M8 1.2l3.4 3.4-.95.95L8.65 3.75V10h-1.3V3.75L5.55 5.55 4.6 4.6zM3 7h2.2v1.3H4.3v5h7.4v-5h-.9V7H13v7.6H3z",
    branch:
      "M4.5 1.5a1.75 1.75 0 0 1 .65 3.37v6.26a1.75 1.75 0 1 1-1.3 0V4.87A1.75 1.75 0 0 1 4.5 1.5zm7 0a1.75 1.75 0 0 1 .65 3.37C12.1 7.6 10.6 8.9 7 9.3V8c2.9-.4 3.8-1.2 3.85-3.13A1.75 1.75 0 0 1 11.5 1.5z",
    pencil: "m11.2 1.9 2.9 2.9-8.4 8.4-3.6.7.7-3.6zm0 1.9L4.1 10.9l-.3 1.3 1.3-.3L12.2 4.8z",
    differs: "M3 5h5.9l1.2-2.4 1.2.6-.9 1.8H13v1.4H9.7l-1.5 3H13v1.4H7.5l-1.3 2.6-1.2-.6 1-2H3V9.4h3.7l1.5-3H3z",
    chevron: "m5.2 3 1-1L12 8l-5.8 6-1-1L10 8z",
    enlarge: "M9 2h5v5h-1.3V4.2L9.5 7.4l-.9-.9 3.2-3.2H9zM7 14H2V9h1.3v2.8l3.2-3.2.9.9-3.2 3.2H7z",
    shrink: "M13.5 7.5h-5v-5h1.3v2.8L13.1 2l.9.9-3.3 3.3h2.8zM2.5 8.5h5v5H6.2v-2.8L2.9 14l-.9-.9 3.3-3.3H2.5z",
    down: "m3 5.2 1-1 4 3.8 4-3.8 1 1L8 10z",
    file: "M3.5 1.5H9L12.5 5v9.5h-9zM4.8 2.8v10.4h6.4V5.7H8.3V2.8z",
  } as const;
  export type IconName = keyof typeof SHAPES;
</script>

<script lang="ts">
  /** A decorative icon in the current text colour. `size` is in rem. */
  let { name, size = 1 }: { name: IconName; size?: number } = $props();
</script>

<svg viewBox="0 0 16 16" aria-hidden="true" style:width="{size}rem" style:height="{size}rem">
  <path d={SHAPES[name]} fill-rule="evenodd" />
</svg>

<style>
  svg {
    fill: currentColor;
    flex: none;
  }
</style>
