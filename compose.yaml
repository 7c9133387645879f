# Write RINGSCOPE_TOKEN and RINGSCOPE_URL into a file .env, and run `docker compose up --detach`.
# See docs/how-to/server.md.
services:
  ringscope:
    build: .
    hostname: ringscope # The server accepts its own name, which Prometheus sends as the Host.
    command: ["--public-url", "${RINGSCOPE_URL:-http://localhost:5000}", "--log-format", "json"]
    environment:
      RINGSCOPE_TOKEN: ${RINGSCOPE_TOKEN:?write it into the file .env, see docs/how-to/server.md}
      RINGSCOPE_GUESTS: ${RINGSCOPE_GUESTS:-yes}
      RINGSCOPE_TRUSTED_PROXY: ${RINGSCOPE_TRUSTED_PROXY:-}
    ports: ["5000:5000"]
    volumes: ["data:/data"]
    restart: unless-stopped
    init: true
    stop_grace_period: 30s
    mem_limit: 4g
    ulimits: { nofile: 4096 }

volumes:
  data:
