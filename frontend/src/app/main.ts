/** The entry point of the dashboard that the server serves. */
import "../ui/storage";
import { mount } from "svelte";
import "../ui/tokens.css";
import "../ui/base.css";
import { takeToken } from "../run/TokenDialog.svelte";
import App from "./App.svelte";

takeToken();
mount(App, { target: document.getElementById("app")! });
