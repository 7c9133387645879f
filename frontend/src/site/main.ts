/** Entry of the static site. The pages are imported later: a bundler may run shared modules before these two. */
import "../ui/storage";
import "./linkSession";
import "../ui/tokens.css";
import "../ui/base.css";

void import("./mountSite");
