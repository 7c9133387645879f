<script lang="ts">
  /** The form in which staff confirm how a class is graded. Labels name the shell's options, because messages do. */
  import { plural } from "../run/phrasing";
  import { ASSIGNMENT_IDS } from "../run/submissions";
  import type { Problem } from "../wire";
  import FileField from "./FileField.svelte";
  import { optionsOf } from "./settings";
  import { upload } from "./upload.svelte";

  let { refusal }: { refusal: Problem | null } = $props();

  const { proposal, canBuild, settings, classes } = upload.draft!;
  const isContinued = $derived(!!settings.continued);
  /** The hint for a file that a continued class has kept. */
  const kept = $derived(isContinued ? "; only if it has changed" : "");
  const isPrograms = $derived(settings.work === "programs");

  /** Begin with the options of the chosen class, or with the proposed ones for a new class. */
  function resetOptions() {
    Object.assign(settings, optionsOf(proposal, classes.find(({ id }) => id === settings.continued)?.work));
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    void upload.confirm();
  }
</script>

<form class="stack" onsubmit={submit}>
  {#if refusal}<p class="notice bad wrap" role="alert">{refusal.detail || refusal.title}</p>{/if}
  <p>Found programs from {plural(proposal.programs, "student")}, and logs from {proposal.logs}.</p>
  {#if classes.length}
    <fieldset
      class="stack classes"
      {@attach (group) => (group.querySelector<HTMLElement>(":checked") ?? group.querySelector("input"))!.focus()}
    >
      <legend class="quiet small">A continued class keeps its work, files, corrections and links.</legend>
      {#each [...classes, { id: "", title: "" }] as { id, title } (id)}
        <label class="wrap">
          <input
            type="radio"
            name="class"
            value={id}
            bind:group={settings.continued}
            onchange={resetOptions}
            required
          />
          {id ? `Continue ${title}` : "Begin a new class"}
        </label>
      {/each}
    </fieldset>
  {/if}
  <div class="fields">
    {#if !isContinued}
      <label>
        Assignment (--kind)
        <select bind:value={settings.kind} {@attach (select) => void (classes.length || select.focus())}>
          {#each ASSIGNMENT_IDS as kind (kind)}<option value={kind}>{kind.toUpperCase()}</option>{/each}
          <option value="both">Both</option>
          <option value="">Detect from the files</option>
        </select>
      </label>
      <label>
        Students submit
        <select bind:value={settings.work}>
          <option value="programs">Programs</option>
          <option value="logs">Logs</option>
        </select>
      </label>
    {/if}
    {#if isPrograms && canBuild}
      <label>
        Language (--language)
        <select bind:value={settings.language}>
          {#if isContinued}<option value="">As before</option>{/if}
          <option value="auto">Follow skeleton and tests</option>
          <option value="cpp">C++</option>
          <option value="python">Python</option>
          <option value="any">C++ or Python</option>
        </select>
      </label>
      <label>
        Logs in place of a program
        <select bind:value={settings.logs}>
          <option value="">{isContinued ? "As before" : "Not decided"}</option>
          <option value="true">Grade them (--logs)</option>
          <option value="false">Ignore them (--no-logs)</option>
        </select>
      </label>
    {/if}
    <label>
      Attempt that counts (--attempt)
      <select bind:value={settings.attempt}>
        {#if isContinued}<option value="">As before</option>{/if}
        <option value="last">The last</option>
        <option value="best">The best</option>
      </select>
    </label>
    {#if !isPrograms || canBuild}
      <label class="edition">
        Edition of the grading scripts (--edition)
        <select bind:value={settings.edition}>
          <option value="">
            {#if isContinued}As before{:else if isPrograms}As before, or follow the skeleton{:else}Default (2015){/if}
          </option>
          <option value="2023">2023: an MP2 crash gets 0 points</option>
          <option value="2015">2015: only the log counts</option>
          <option value="2015-accuracy">2015-accuracy: MP1 has 100 points</option>
          <option value="2014">2014: in C, MP1 has 80 points</option>
          <option value="2014-first">2014-first: in C, MP1 has 90 points</option>
        </select>
      </label>
    {/if}
  </div>
  {#if isPrograms && canBuild}
    <FileField
      name="Skeleton"
      hint="your starter code (--skeleton){kept}"
      button="Choose a zip"
      many
      bind:files={settings.skeleton}
    />
    {#if proposal.needs_skeleton && !isContinued && !settings.skeleton.length && settings.language !== "python"}
      <p class="notice doubtful">Submissions without a Makefile need the skeleton.</p>
    {/if}
    <FileField
      name="Tests"
      hint="your .conf files with EXPECT lines, and any tests.toml (--tests){kept}"
      button="Choose files"
      many
      bind:files={settings.tests}
    />
  {:else if isPrograms}
    <p class="notice bad" role="alert">
      Ringscope cannot build programs here. Run “ringscope grade-program FOLDER” on your own machine, or use a server
      that was started with --grade-programs.
    </p>
  {:else if proposal.programs && !isContinued}
    <p class="notice doubtful">No program will be run. Choose Logs only if you asked the students to submit logs.</p>
  {/if}
  <FileField
    name="Roster"
    hint="the list of students (--roster){isContinued ? '; export it again' : ''}"
    button="Choose a table"
    bind:files={settings.roster}
  />
  <FileField
    name="Corrections"
    hint="grades changed by hand (--corrections)"
    button="Choose a table"
    bind:files={settings.corrections}
  />
  <div><button class="primary" disabled={isPrograms && !canBuild}>Grade</button></div>
</form>

<style>
  form {
    --gap: 0.75rem;
  }
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(13rem, 100%), 1fr));
    gap: 0.75rem;
  }
  .classes {
    --gap: 0.375rem;
  }
  .classes legend {
    padding: 0 0 0.375rem;
  }
  .classes label {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0.5rem;
    align-items: start;
    color: inherit;
    font-size: inherit;
  }
  .classes input {
    width: 1.125rem;
    height: 1.125rem;
    min-height: 0;
    margin: 0.125rem 0;
    accent-color: var(--accent);
  }
  .edition {
    grid-column: 1 / -1;
  }
</style>
