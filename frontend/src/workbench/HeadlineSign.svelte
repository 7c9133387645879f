<script lang="ts">
  /** The icon for the tone of a headline. */
  import type { Headline } from "../run/headline";
  import Verdict from "../ui/Verdict.svelte";

  let { tone }: { tone: Headline["tone"] } = $props();
  const STATES = { good: "passed", doubtful: "doubtful", plain: "pending", bad: "failed" } as const;
  const WORDS = { good: "good", doubtful: "attention", plain: "note", bad: "problem" };
</script>

<Verdict state={STATES[tone]} word={WORDS[tone]} />
