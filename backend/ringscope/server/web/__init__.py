"""The web layer of the server, which serves its commands over REST and Socket.IO.

Start with `factory.create_app`, which assembles the Flask application. `rest` and `socket_api` turn
requests into calls of commands. Before that, `auth` checks each request and `clients` limits the
rate. `app.serve` runs the application for `ringscope serve`.
"""
