/** The entry point of a saved run, which is an HTML file with the run's data embedded. */
import "../ui/storage";
import { mount } from "svelte";
import "../ui/singleClicks";
import "../ui/tokens.css";
import "../ui/base.css";
import { decodeSavedRun } from "../run/savedSource";
import SavedRunPage from "./SavedRunPage.svelte";

const saved = await decodeSavedRun(document.getElementById("run")!.textContent);
mount(SavedRunPage, { target: document.getElementById("app")!, props: { saved } });
