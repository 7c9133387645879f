/** What only a student's C++ on a server offers: its variables, a review, and a debugger. */
import type { Run } from "../run/run.svelte";

/** A saved page can answer nothing new. */
export const canLookInto = (run: Run): boolean => run.node?.language === "C++" && run.canAnswer("why", "debug");

/** Return the options of `ringscope debug` for a peer's turn. */
export const atTurn = (tick: number, peer: number): string => `--tick ${tick} --peer ${peer}`;
