"""Authentication: checks every request before the application sees it.

It keeps out three attacks. The page of another site must not control this server (checked by
Origin). A host name that an attacker controls must not lead to it (Host, against DNS rebinding).
And where other machines can reach the server, changes need its token or the key of a guest; what
a guest may change is up to each command.

A server behind a proxy has a public URL, perhaps with a path; the application sees its requests as
if they had been sent there directly.

`ringscope.server.web.app` imports this module before eventlet patches Python, so it imports nothing
of Ringscope but `proxies`.
"""

import hashlib
import hmac
import ipaddress
import json
import logging
import re
import socket
import time
from collections import OrderedDict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from functools import cache
from typing import Any, NamedTuple
from urllib.parse import unquote, urlsplit

from ringscope.server.web.proxies import apparent_address, refusal_page

_log = logging.getLogger(__name__)

Environ = dict[str, Any]
StartResponse = Callable[..., Any]
Wsgi = Callable[[Environ, StartResponse], Iterable[bytes]]

#: Key in the environment of a request for a function: whether its client is still connected.
IS_CONNECTED = "ringscope.is_connected"
#: Key in the environment of a request: whether it may change everything.
IS_TRUSTED = "ringscope.is_trusted"
#: Shorter keys of guests could be guessed, and count as none.
_MIN_KEY_LENGTH = 16
_SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
#: For this many seconds after a wrong token, each token from the same address waits
#: `_DELAY_SECONDS` before it is checked.
_SUSPICION_SECONDS = 10.0
_DELAY_SECONDS = 1.0
#: Addresses that sent a wrong token and are remembered.
_MAX_SUSPECTS = 1000
#: Unknown addresses that the log names, each once.
_MAX_ADVISED = 20


@cache
def machine_names() -> set[str]:
    """Return the names of this machine; cached, since the look-up blocks all other requests."""
    return {socket.gethostname().lower(), socket.getfqdn().lower()}


def is_loopback(host: str) -> bool:
    """Return whether `host` can be reached from this machine only."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return False


def is_valid_token(token: str) -> bool:
    """Return whether an HTTP header can carry `token` unchanged."""
    return token.isascii() and token.isprintable() and token == token.strip() != ""


def address_of(environ: Environ) -> str:
    """Return the address that a request comes from, also through a proxy on this machine."""
    address = str(environ.get("REMOTE_ADDR", ""))
    if is_loopback(address) and (proxied := environ.get("HTTP_X_FORWARDED_FOR")):
        return str(proxied).rpartition(",")[2].strip()
    return address


def key_digest(key: object) -> str:
    """Return what is stored in place of the key of a guest; empty if `key` is none."""
    if not isinstance(key, str) or len(key) < _MIN_KEY_LENGTH:
        return ""
    return hashlib.sha256(key.encode(errors="replace")).hexdigest()[:32]


def key_of(environ: Environ) -> str:
    """Return the digest of the guest key of a request; empty if it has none."""
    return key_digest(environ.get("HTTP_RINGSCOPE_GUEST"))


class Site(NamedTuple):
    """The address of a site: its `origin`, as browsers send it, and its `path`, often empty."""

    origin: str
    path: str = ""

    @property
    def host(self) -> str:
        """Host name and port."""
        return self.origin.partition("://")[2]


def parse_site(url: str) -> Site:
    """Return the site at `url`; raises ValueError, with a sentence, if it is not a web address."""
    found = re.fullmatch(
        r"(https?://(?:[\w.-]+|\[[\da-f:.]+\])(?::\d+)?)((?:/[\w.~@%-]+)*)/?", url.lower()
    )
    if found is None:
        raise ValueError(f"{url} is no address such as https://host or https://host/path")
    scheme, _, host = found[1].partition("://")
    default_port = ":443" if scheme == "https" else ":80"
    path = url[found.start(2) : found.end(2)]  # unlike the host, it keeps its case
    return Site(f"{scheme}://{host.removesuffix(default_port)}", path)


@dataclass(frozen=True, slots=True)
class AuthMiddleware:
    """WSGI middleware: checks Host, Origin and token before a request reaches the application.

    host: address the server listens on.
    token: required by requests that change something; None: not required.
    public: public URL when behind a proxy, else None.
    embedders: origins that may show the page in a frame; "*" for any.
    sleep: delays an address that sent a wrong token; must yield to other requests.
    guests: whether clients without the token may create runs and gradings of their own.
    """

    host: str = "127.0.0.1"
    token: str | None = None
    public: Site | None = None
    embedders: tuple[str, ...] = ()
    now: Callable[[], float] = time.monotonic
    sleep: Callable[[float], object] = time.sleep
    guests: bool = True
    _suspects: OrderedDict[str, float] = field(default_factory=OrderedDict)  # until when
    _advised: set[str] = field(default_factory=set)

    def is_allowed_host(self, host: str) -> bool:
        """Return whether the Host header is an IP address, or a name of this server."""
        try:
            name = urlsplit(f"//{host}").hostname or ""
        except ValueError:
            return False
        try:
            ipaddress.ip_address(name)
            return True  # an address cannot be rebound, only names can
        except ValueError:
            own_names = {"localhost", self.host.lower()}
            if self.public:
                own_names.add(urlsplit(self.public.origin).hostname or "")
            if not is_loopback(self.host):
                own_names |= machine_names()
            return name in own_names

    def is_cross_origin(self, environ: Environ) -> bool:
        """Return whether the page of another site sent the request."""
        origin = environ.get("HTTP_ORIGIN")
        # The proxies of some editors put the server's local address in place of the origin.
        port = environ.get("SERVER_PORT")
        is_replaced = self.public and re.fullmatch(
            rf"https?://(localhost|127\.0\.0\.1):{port}", origin or ""
        )
        if origin is not None and not is_replaced:
            own = f"{environ.get('wsgi.url_scheme', 'http')}://{environ.get('HTTP_HOST', '')}"
            return origin.lower() not in (own.lower(), self.public and self.public.origin)
        return environ.get("HTTP_SEC_FETCH_SITE") in ("cross-site", "same-site")

    def is_authorized(self, token: str | None, address: str = "") -> bool:
        """Return whether a client with `token` may change something.

        After a wrong token, the next ones from `address` are delayed, right or wrong. If only wrong
        ones were, a guesser could give up on a token as soon as the answer is late.
        """
        if self.token is None or token is None:
            return self.token is None
        if self.now() < self._suspects.get(address, 0.0):
            self.sleep(_DELAY_SECONDS)
        if hmac.compare_digest(token.encode(), self.token.encode()):
            return True
        _log.warning("%s sent a wrong token", address)
        self._suspects[address] = self.now() + _SUSPICION_SECONDS
        self._suspects.move_to_end(address)
        if len(self._suspects) > _MAX_SUSPECTS:
            self._suspects.popitem(last=False)
        return False

    def reject_reason(self, environ: Environ) -> tuple[int, str] | None:
        """Return status and reason if the request is rejected, else None; sets `IS_TRUSTED`."""
        if not self.is_allowed_host(environ.get("HTTP_HOST", "")):
            return 421, "This server does not go by that Host name."
        if environ.get("HTTP_TRANSFER_ENCODING", "chunked").lower() != "chunked":
            return 400, "This server reads no Transfer-Encoding but chunked."
        changes = environ.get("REQUEST_METHOD") not in _SAFE_METHODS
        socket_io = environ.get("PATH_INFO", "").startswith("/socket.io")
        if (changes or socket_io) and self.is_cross_origin(environ):
            return 403, "This request comes from another site's page."
        if self.public and environ.get("HTTP_RINGSCOPE_ADDRESS"):
            site = _apparent_site(environ)
            if site and site.path != self.public.path:
                return 421, "This server takes itself to be at another path."
        guarded = changes and not socket_io
        token = _bearer_token(environ) if guarded else None
        environ[IS_TRUSTED] = self.is_authorized(token, address_of(environ))
        if guarded and not environ[IS_TRUSTED] and (token is not None or not key_of(environ)):
            return 401, "This needs the server's token, as 'Authorization: Bearer <token>'."
        return None

    def wrap(self, app: Wsgi) -> Wsgi:
        """Return `app` behind this middleware."""

        def guarded(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
            if self.public:
                _mount(environ, self.public.path)
            if rejected := self.reject_reason(environ):
                return self._refuse(*rejected, environ, start_response)
            return app(environ, start_response)

        return guarded

    def _refuse(
        self, status: int, reason: str, environ: Environ, start_response: StartResponse
    ) -> list[bytes]:
        """Answer with the `reason`; if a proxy may be to blame, with the cure, also in the log."""
        headers = [("WWW-Authenticate", "Bearer")] if status == 401 else []
        is_foreign = environ.get("HTTP_SEC_FETCH_SITE") == "cross-site" and status == 403
        if status in (403, 421) and not is_foreign and (site := _apparent_site(environ)):
            url = site.origin + site.path
            reason += (
                f" If you reach the server through a proxy at {url}, start it with "
                f"--public-url {url}"
            )
            headers.append(("Ringscope-Public-Url", url))
            if url not in self._advised and len(self._advised) < _MAX_ADVISED:
                self._advised.add(url)
                _log.warning("A request was refused. %s", reason)
        title = _TITLES[status]
        problem = {"title": title, "status": status, "detail": reason, "type": "about:blank"}
        media, body = "application/problem+json", json.dumps(problem).encode()
        if status == 421 and "text/html" in environ.get("HTTP_ACCEPT", ""):
            page = refusal_page(reason, environ.get("PATH_INFO", "/"))
            media, body = "text/html; charset=utf-8", page.encode()
        headers += [("Content-Type", media), ("Content-Length", str(len(body)))]
        start_response(f"{status} {title}", headers)
        return [body]


def _apparent_site(environ: Environ) -> Site | None:
    address = apparent_address(environ)
    try:
        return parse_site(address) if address.isascii() and len(address) < 300 else None
    except ValueError:
        return None


def _mount(environ: Environ, path: str) -> None:
    """Tell the application the path it is at, whether or not the proxy passes it on."""
    environ["SCRIPT_NAME"] = path
    requested = environ.get("PATH_INFO", "")
    prefix = unquote(path, "latin-1")  # as WSGI decodes it
    if requested == prefix or requested.startswith(f"{prefix}/"):
        environ["PATH_INFO"] = requested.removeprefix(prefix) or "/"


def _bearer_token(environ: Environ) -> str | None:
    scheme, _, token = environ.get("HTTP_AUTHORIZATION", "").partition(" ")
    return token.strip() if scheme.lower() == "bearer" else None


_TITLES = {400: "Bad Request", 401: "Unauthorized", 403: "Forbidden", 421: "Misdirected Request"}
