<script lang="ts" module>
  export interface Piece {
    readonly kind: "text" | "strong" | "code";
    readonly text: string;
  }

  /** Parse a lesson's text into paragraphs of plain text, *emphasis* and `code`. */
  export const paragraphs = (text: string): Piece[][] =>
    text
      .split(/\n\s*\n/)
      .map((paragraph) => paragraph.replace(/\s+/g, " ").trim())
      .filter(Boolean)
      .map((paragraph) =>
        paragraph
          .split(/(`[^`]+`|\*[^*]+\*)/)
          .filter(Boolean)
          .map((part) => {
            const kind = /^`.+`$/.test(part) ? "code" : /^\*.+\*$/.test(part) ? "strong" : "text";
            return { kind, text: kind === "text" ? part : part.slice(1, -1) };
          }),
      );
</script>

<script lang="ts">
  /** Renders a lesson's text, with paragraphs, *emphasis* and `code`. */
  let {
    text,
    plain = false,
  }: {
    text: string;
    /** Whether to render only the first paragraph, without a surrounding `<p>`. */
    plain?: boolean;
  } = $props();
</script>

{#snippet words(pieces: readonly Piece[])}
  {#each pieces as piece, i (i)}{#if piece.kind === "text"}{piece.text}{:else}<svelte:element this={piece.kind}>
        {piece.text}
      </svelte:element>{/if}{/each}
{/snippet}

{#if plain}
  {@render words(paragraphs(text)[0] ?? [])}
{:else}
  {#each paragraphs(text) as paragraph, i (i)}<p>{@render words(paragraph)}</p>{/each}
{/if}

<style>
  code {
    padding: 0 0.25em;
    border-radius: 0.25rem;
    background: var(--sunk);
  }
</style>
