/** The static site's entry point. The pages are imported dynamically, so that the two storage modules run first. */
import "../ui/storage";
import "./linkSession";
import "../ui/singleClicks";
import "../ui/tokens.css";
import "../ui/base.css";

void import("./mountSite");
