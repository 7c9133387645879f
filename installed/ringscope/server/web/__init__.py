"""The web application: WSGI and Socket.IO, authentication, limits per client, OpenAPI."""
