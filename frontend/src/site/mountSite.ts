/** Connects the dashboard to the in-browser engine, starts that engine, and mounts the static site. */
import { mount } from "svelte";
import { nodeOnPage } from "../run/nodeOnPage.svelte";
import { servedFiles } from "../run/servedFiles.svelte";
import { transport } from "../run/transport";
import { codeFor, editFile } from "./drafts.svelte";
import { engine } from "./engine.svelte";
import { engineTransport } from "./engineTransport";
import SiteApp from "./SiteApp.svelte";

Object.assign(transport, engineTransport);
// The browser's console and the benchmark use this to reach the REST API.
Object.assign(window, { ringscope: transport });
nodeOnPage.codeFor = codeFor;
nodeOnPage.edit = editFile;
void engine.start();
servedFiles.follow();
mount(SiteApp, { target: document.getElementById("app")! });
