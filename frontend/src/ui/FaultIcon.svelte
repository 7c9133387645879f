<script lang="ts">
  /** The icon for a fault's effect (`does`), such as "cuts". With `plain`, it has the colour of the text around it. */
  import { iconColor, iconPath } from "./faultIcons";

  let { does, size = 1, plain = false }: { does: string; size?: number; plain?: boolean } = $props();
</script>

<svg
  viewBox="-8 -8 16 16"
  aria-hidden="true"
  style:width="{size}rem"
  style:height="{size}rem"
  style:color={plain ? null : iconColor(does)}
>
  <path d={iconPath(does)} />
</svg>

<style>
  svg {
    flex: none;
    overflow: visible;
  }
  path {
    fill: none;
    stroke: currentColor;
    stroke-width: 1.5;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
</style>
