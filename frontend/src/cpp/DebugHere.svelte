<script lang="ts">
  /** A button that offers the command which stops a student's C++ in a debugger, at the moment that `options` name. */
  import { ApiError, prepareDebugger } from "../run/api";
  import type { Run } from "../run/run.svelte";
  import CopyField from "../ui/CopyField.svelte";
  import { canLookInto } from "./looks";

  let { run, options, label = "Debug here" }: { run: Run; options: string; label?: string } = $props();

  let [command, problem] = $state(["", ""]);

  // The run may have got further actions by the next click.
  $effect(() => {
    void options;
    command = problem = "";
  });

  async function prepare() {
    try {
      command = `${(await prepareDebugger(run.id)).command} ${options}`;
    } catch (error) {
      problem = (error as ApiError).message;
    }
  }
</script>

{#if canLookInto(run)}
  <div class="small" data-panel="debug">
    {#if command}
      <CopyField label="In a terminal, this stops there in gdb or lldb" what="command" text={command} />
    {:else}
      <button class="link small" onclick={prepare}>{label}</button>
      {#if problem}<p class="bad" role="alert">{problem}</p>{/if}
    {/if}
  </div>
{/if}
