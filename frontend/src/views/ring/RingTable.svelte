<script lang="ts">
  /** Shows the contents of the ring as tables: peers, active faults and keys, of which the damaged ones come first. */
  import { attributeAt } from "../../run/attributes";
  import { describeKeyDamage } from "../../run/followedKey";
  import { address, crashedReplicas, peerAppearances as looksOf } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import Table, { type Column } from "../../ui/Table.svelte";
  import { positionText, describeKey } from "../../run/phrasing";
  import type { FaultView, KeyView, PeerView } from "../../wire";

  let { run }: { run: Run } = $props();
  const shown = $derived(run.shown!);
  const appearances = $derived(looksOf(shown, run.observer, run.info!));

  function state({ peer }: PeerView): string {
    const { status, note, notesStatus } = appearances[peer - 1]!;
    return note && !notesStatus ? `${status}, ${note}` : status;
  }

  const PEERS: Column<PeerView>[] = [
    { title: "Peer", text: ({ peer }) => peer, open: ({ peer }) => run.selectPeer(peer) },
    { title: "Address", kind: "mono", text: ({ peer }) => address(peer) },
    { title: "State", text: state },
    {
      title: "Position",
      kind: "number",
      text: ({ position }) => (run.unknown.has("positions") ? "unknown" : positionText(position, run.node)),
    },
    { title: "Copies", kind: "number", text: ({ copies }) => copies },
    { title: "Listed by", kind: "number", text: ({ known_by }) => known_by },
    {
      title: "Suspected by",
      kind: "number",
      text: ({ suspected_by }) => (run.hasLoggedLists ? "unknown" : suspected_by),
    },
  ];
  const FAULTS: Column<FaultView>[] = [
    { title: "Fault", text: ({ says }) => says },
    { title: "Since", kind: "number", text: ({ since }) => since },
    { title: "Until", kind: "number", text: ({ until }) => until ?? "the end" },
    { title: "Line", kind: "mono", text: ({ line }) => line },
  ];
  /** A key's name, and its copies unless the snapshot has none. */
  type KeyRow = { readonly key: string; readonly view: KeyView | undefined };
  const keyRows = $derived.by((): KeyRow[] => {
    const views = new Map(run.keys.map((view) => [view.key, view]));
    const names = new Set([...run.damage.keys.keys(), ...views.keys()]);
    return [...names].map((key) => ({ key, view: views.get(key) }));
  });

  function describeRow({ key, view }: KeyRow): string {
    const damaged = run.damage.keys.get(key);
    return damaged ? describeKeyDamage(damaged) : describeKey(view!, run.unknown, crashedReplicas(view!, shown));
  }

  const KEYS: Column<KeyRow>[] = [
    { title: "Key", kind: "mono", text: ({ key }) => key, open: ({ key }) => run.selectKey(key) },
    { title: "Value", kind: "mono", text: ({ view }) => view?.value ?? "–" },
    { title: "Replicas", text: ({ view }) => view?.replicas.join(" ") ?? "–" },
    { title: "Newest on", text: ({ view }) => view?.holders.join(" ") ?? "–" },
    { title: "Stale on", text: ({ view }) => view?.stale.join(" ") || "–" },
    { title: "Description", text: describeRow, tone: ({ key }) => (run.damage.keys.has(key) ? "bad" : "") },
  ];
  const hiddenTitles = $derived([
    ...(run.has.positions ? [] : ["Position", "Copies"]),
    ...(run.has.ring ? [] : ["Replicas"]),
    ...(run.has.lists ? [] : ["Listed by", "Suspected by"]),
  ]);
  const isShown = ({ title }: { title: string }) => !hiddenTitles.includes(title);
  const LABEL: Column<PeerView> = {
    title: "Label",
    text: ({ peer }) => shown.looks[peer - 1]?.label?.join(", ") ?? "",
  };
  const label = $derived(shown.looks.some(({ label }) => label?.length) ? [LABEL] : []);
  const POINTERS: Column<PeerView> = {
    title: "Points to",
    text: ({ peer }) => Object.keys(shown.looks[peer - 1]?.pointers ?? {}).join(" "),
  };
  const pointers = $derived(shown.looks.some(({ pointers }) => pointers) ? [POINTERS] : []);
  const attributes = $derived(
    run.ringAttributes.map((name): Column<PeerView> => ({
      title: name,
      text: ({ peer }) => attributeAt(shown, peer, name, run.tracks) ?? "",
    })),
  );
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="tables" role="region" aria-label="Ring as tables" tabindex="0">
  <Table
    caption="Peers at tick {run.tick}"
    columns={[...PEERS.filter(isShown), ...label, ...pointers, ...attributes]}
    rows={shown.peers}
    most={1000}
  />
  <Table caption="Active faults at tick {run.tick}" columns={FAULTS} rows={run.faults} />
  {#if run.has.clients || keyRows.length}
    <Table
      caption="Keys at tick {run.tick}"
      columns={KEYS.filter(isShown)}
      rows={keyRows}
      most={300}
      empty="No keys are stored yet."
    />
  {/if}
</div>
