<script lang="ts">
  /**
   * The options menu of the main view.
   *
   * It can switch to a table, change the order of the peers, and save images. For the ring, it also has a search field
   * and can show one peer's local view.
   */
  import type { Run } from "../run/run.svelte";
  import Menu from "../ui/Menu.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import { viewIn } from "../views";
  import Finder from "../views/ring/Finder.svelte";
  import ObserverPicker from "../views/ring/ObserverPicker.svelte";
  import { imageName, saveImage } from "./imageExport";

  let { run }: { run: Run } = $props();

  const view = $derived(viewIn(run));
  const pictures: readonly ("view" | "timeline")[] = $derived(view.isList ? ["timeline"] : ["view", "timeline"]);

  async function save(picture: "view" | "timeline", format: "svg" | "png") {
    const element = document.querySelector(
      picture === "timeline" ? "[data-picture=timeline]" : `#view [data-picture=${view.name}]`,
    );
    const { name, seed } = run.info!;
    const { tick } = run;
    const file = imageName({ run: name, seed, tick, view: picture === "timeline" ? picture : view.name });
    const caption = `${name}, seed ${seed}, tick ${tick}${picture === "view" && view.caption ? `. ${view.caption}` : ""}`;
    try {
      if (!element) throw new Error("A table cannot be saved as an image. Close the table, and then save the diagram.");
      await saveImage(element, format, file, caption);
      showToast(`${file}.${format}`, "Saved");
    } catch (error) {
      showToast(
        error instanceof Error && error.message ? error.message : "The image could not be created.",
        "Not saved",
        "bad",
      );
    }
  }
</script>

<Menu label="View options">
  {#if view.name === "ring"}<Finder {run} /><ObserverPicker {run} />
    <hr />{/if}
  {#if !view.isList}<button class="bare" onclick={() => (run.focus.table = !run.focus.table)}>
      Show as {run.focus.table ? "picture" : "table"}
    </button>{/if}
  {#if run.has.positions && view.canSort?.(run)}
    <button class="bare" aria-pressed={run.focus.byRing} onclick={() => (run.focus.byRing = !run.focus.byRing)}>
      Ring order
    </button>
  {/if}
  {#if !view.isList}<hr />{/if}
  {#each pictures as picture (picture)}
    {#each ["svg", "png"] as const as format (format)}
      <button class="bare" onclick={() => save(picture, format)}>
        Save {picture === "view" ? "this view" : picture} as {format.toUpperCase()}
      </button>
    {/each}
  {/each}
</Menu>
