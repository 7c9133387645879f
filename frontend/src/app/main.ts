/** The entry point of the dashboard that the server serves. */
import "../ui/storage";
import { mount } from "svelte";
import "../ui/singleClicks";
import "../ui/tokens.css";
import "../ui/base.css";
import { notebookCell } from "../run/notebookCell.svelte";
import { takeToken } from "../run/TokenDialog.svelte";
import App from "./App.svelte";

takeToken();
const start = () => mount(App, { target: document.getElementById("app")! });
if (notebookCell) void notebookCell.joined.then(start);
else start();
