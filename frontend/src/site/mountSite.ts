import { mount } from "svelte";
import { nodeOnPage } from "../run/nodeOnPage.svelte";
import { servedFiles } from "../run/servedFiles.svelte";
import { transport } from "../run/transport";
import { codeFor, editFile } from "./drafts.svelte";
import { engine } from "./engine.svelte";
import { engineTransport } from "./engineTransport";
import SiteApp from "./SiteApp.svelte";

Object.assign(transport, engineTransport);
Object.assign(window, { ringscope: transport }); // REST for the browser's console, and for the benchmark
nodeOnPage.codeFor = codeFor;
nodeOnPage.edit = editFile;
void engine.start();
servedFiles.follow();
mount(SiteApp, { target: document.getElementById("app")! });
