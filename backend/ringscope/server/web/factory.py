"""Create the Flask application, which serves the REST API, Socket.IO and the dashboard."""

import time
from dataclasses import dataclass, field
from pathlib import Path

from ringscope.analysis.runs.saved_page import STATIC_DIR
from ringscope.server.limits import ServerLimits
from ringscope.server.runtime import Runtime
from ringscope.server.services import create_services
from ringscope.server.storage.served_files import FileOffer
from ringscope.server.web.auth import AuthMiddleware, Site, is_loopback
from ringscope.server.web.clients import RateLimiter
from ringscope.server.web.metrics import Metrics
from ringscope.server.web.own_token import load_own_token
from ringscope.server.web.pages import pages, vendor
from ringscope.server.web.proxies import trust_proxies
from ringscope.server.web.rest import serve_rest
from ringscope.server.web.socket_api import SocketApi, SocketSender, make_socketio, tune_websockets
from ringscope.server.web.swagger import DocumentedApp


@dataclass(frozen=True, slots=True)
class Config:
    """The configuration of a server.

    `host`, `token`, `public`, `embedders`, `guests` and `has_own_proxy` are passed to
    `AuthMiddleware`, and `files`, `node_folders` and `membership` to `FileOffer`.
    Those classes describe them.

    Attributes:
        instance: The folder for the server's data.
        async_mode: Socket.IO's mode, which is "threading" in tests and "eventlet" in production.
        static: The folder with the built dashboard.
        secrets: Files that uploaded programs must not be able to read, such as the token file.
        proxies: Addresses or networks of trusted reverse proxies on other machines.
    """

    instance: Path
    host: str = "127.0.0.1"
    token: str | None = None
    public: Site | None = None
    embedders: tuple[str, ...] = ()
    async_mode: str = "threading"
    static: Path = STATIC_DIR
    limits: ServerLimits = field(default_factory=ServerLimits)
    files: tuple[Path, ...] = ()
    node_folders: tuple[Path, ...] = ()
    guests: bool = True
    secrets: tuple[Path, ...] = ()
    proxies: tuple[str, ...] = ()
    membership: str | None = None
    has_own_proxy: bool = False


def create_app(config: Config) -> DocumentedApp:
    """Create the Flask application and start its background tasks.

    The server's `Services` are stored in `app.extensions["ringscope"]`. Raises `CannotOpenError` if
    the folder `config.instance` cannot be used.
    """
    app = DocumentedApp(
        __name__,
        config.public.path if config.public else "",
        static_folder=None,
        instance_path=str(config.instance.absolute()),
    )
    app.config["MAX_CONTENT_LENGTH"] = config.limits.upload
    socketio = make_socketio(config.async_mode)
    runtime = Runtime(time.perf_counter, socketio.sleep, socketio.start_background_task)
    is_public = config.public is not None or not is_loopback(config.host)
    offer = FileOffer(config.files, config.node_folders, is_public, config.membership)
    sender = SocketSender(socketio)
    services = create_services(
        config.instance,
        config.limits,
        runtime,
        sender,
        offer,
        secrets=config.secrets,
    )
    auth = AuthMiddleware(
        config.host,
        config.token,
        config.public,
        config.embedders,
        runtime.now,
        runtime.sleep,
        config.guests,
        own_token=None if config.token else load_own_token(config.instance),
        has_own_proxy=config.has_own_proxy,
    )
    app.extensions["ringscope"] = services
    app.extensions["ringscope.auth"] = auth
    clients = RateLimiter(config.limits, runtime)
    serve_rest(app, services, auth, clients)
    app.register_blueprint(pages(config.static, "".join(config.public or ())))
    app.register_blueprint(vendor)
    SocketApi(services, auth, clients, sender).register(socketio)
    socketio.init_app(app)
    guarded = auth.wrap(tune_websockets(app.wsgi_app))
    app.wsgi_app = clients.throttle(guarded)  # type: ignore[assignment, method-assign]
    Metrics(services, clients).serve(app)
    if config.proxies:
        app.wsgi_app = trust_proxies(app.wsgi_app, config.proxies)  # type: ignore[method-assign]
    runtime.spawn(lambda: services.run_maintenance(clients.cleanup))
    runtime.spawn(services.check_storage)
    if offer.files or offer.folders:
        runtime.spawn(services.watch_files)
    return app
