/** The entry point of the page that students open on their phones during a lecture. */
import "../ui/storage";
import { mount } from "svelte";
import "../ui/singleClicks";
import "../ui/tokens.css";
import "../ui/base.css";
import PhonePage from "../classroom/PhonePage.svelte";

mount(PhonePage, { target: document.getElementById("app")! });
