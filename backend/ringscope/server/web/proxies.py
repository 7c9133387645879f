"""Helps whoever reaches the server through a proxy that it was not told about.

Such requests cannot be told from those of an attacker's page, so they stay refused. But page and
terminal name the `--public-url` that would let them in. Only the browser knows that address for
sure, so each page has a script that sends it along.

Like `auth`, this module imports nothing else of Ringscope.
"""

import base64
import hashlib
import ipaddress
import os
from collections.abc import Iterable, Mapping, Sequence
from html import escape
from typing import Any

#: If the browser's address is not one that the server knows, it asks to be let in, and shows why
#: not. `path`: what the server takes for the end of that address.
_SCRIPT = """
(async ({ path, known }) => {
  const here = location.pathname.split("/");
  const depth = path === "/" && here.at(-1) ? 0 : path.split("/").length - 1;
  const root = location.origin + here.slice(0, here.length - depth).join("/");
  if (root === known) return;
  const headers = { "Ringscope-Address": root };
  const answer = await fetch(root + "/api", { method: "POST", headers }).catch(() => null);
  if (!answer?.headers.has("Ringscope-Public-Url")) return;
  const notice = document.getElementById("address") ?? document.createElement("p");
  notice.textContent = (await answer.json()).detail;
  notice.role = "alert";
  notice.style.cssText = "margin:0;padding:1em;background:#fe9;color:#000;overflow-wrap:anywhere";
  document.body.prepend(notice);
})(document.currentScript.dataset);
"""
#: Allows that script in a Content-Security-Policy.
SCRIPT_SOURCE = f"'sha256-{base64.b64encode(hashlib.sha256(_SCRIPT.encode()).digest()).decode()}'"


def address_script(path: str, known: str = "") -> str:
    """Return the script for a page at `path` below the server's address, which is `known`."""
    return f'<script data-path="{escape(path)}" data-known="{escape(known)}">{_SCRIPT}</script>'


def refusal_page(reason: str, path: str) -> str:
    """Return the page for a browser whose address the server does not know."""
    return (
        '<!doctype html><html lang="en"><meta charset="utf-8"><title>Ringscope</title>'
        '<meta name="viewport" content="width=device-width"><body style="font: 16px/1.5 system-ui">'
        f'<p id="address">{escape(reason)}</p>{address_script(path)}'
    )


def apparent_address(environ: Mapping[str, Any]) -> str:
    """Return the address at which a request's sender seems to reach the server; not validated."""

    def header(name: str) -> str:
        return str(environ.get(f"HTTP_{name}", "")).partition(",")[0].strip()

    host = header("X_FORWARDED_HOST") or header("HOST")
    origin = header("ORIGIN") or f"{header('X_FORWARDED_PROTO') or 'http'}://{host}"
    path = header("X_FORWARDED_PREFIX") or header("X_FORWARDED_CONTEXT")
    return header("RINGSCOPE_ADDRESS") or origin + (path or environ.get("SCRIPT_NAME", ""))


def hosted_address(port: int) -> str | None:
    """Return the address of `port` on a hub or in an editor in the browser; None elsewhere."""
    variable = os.environ.get
    if (pattern := variable("VSCODE_PROXY_URI", "")).startswith("http"):
        return pattern.replace("{{port}}", str(port)).rstrip("/")
    if name := variable("CODESPACE_NAME"):
        domain = variable("GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN", "app.github.dev")
        return f"https://{name}-{port}.{domain}"
    if prefix := variable("JUPYTERHUB_SERVICE_PREFIX"):
        return f"https://YOUR-HUB{prefix}proxy/{port}"
    return None


def trusting(app: Any, proxies: Sequence[str]) -> Any:
    """Return `app`, for which a request from these addresses or networks is from their client."""
    networks = [ipaddress.ip_network(proxy, strict=False) for proxy in proxies]

    def unmasked(environ: dict[str, Any], start_response: object) -> Iterable[bytes]:
        if forwarded := environ.get("HTTP_X_FORWARDED_FOR"):
            sender = ipaddress.ip_address(environ["REMOTE_ADDR"])
            if any((getattr(sender, "ipv4_mapped", None) or sender) in one for one in networks):
                environ["REMOTE_ADDR"] = forwarded.rpartition(",")[2].strip()
        answer: Iterable[bytes] = app(environ, start_response)
        return answer

    return unmasked
