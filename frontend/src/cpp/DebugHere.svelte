<script lang="ts">
  /**
   * A button that shows a shell command for debugging a student's C++ code.
   *
   * `options` are the command's options that select the moment at which the debugger stops.
   */
  import { ApiError, prepareDebugger } from "../run/api";
  import type { Run } from "../run/run.svelte";
  import CopyField from "../ui/CopyField.svelte";
  import { canInspectCpp } from "./looks";

  let { run, options, label = "Debug here" }: { run: Run; options: string; label?: string } = $props();

  let [command, problem] = $state(["", ""]);

  // Discard the command when the options change. It must be prepared again, since the run may have new actions.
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

{#if canInspectCpp(run)}
  <div class="small" data-panel="debug">
    {#if command}
      <CopyField
        label="Run this command in a terminal to stop at this point in gdb or lldb"
        what="command"
        text={command}
      />
    {:else}
      <button class="link small" onclick={prepare}>{label}</button>
      {#if problem}<p class="bad" role="alert">{problem}</p>{/if}
    {/if}
  </div>
{/if}
