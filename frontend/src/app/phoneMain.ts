import "../ui/storage";
import { mount } from "svelte";
import "../ui/tokens.css";
import "../ui/base.css";
import PhonePage from "../classroom/PhonePage.svelte";

mount(PhonePage, { target: document.getElementById("app")! });
