# RINGSCOPE_TOKEN=... RINGSCOPE_URL=https://host docker compose up --detach; see docs/how-to/server.md.
services:
  ringscope:
    build: .
    command: ["--public-url", "${RINGSCOPE_URL:-http://localhost:5000}", "--log-format", "json"]
    environment:
      RINGSCOPE_TOKEN: ${RINGSCOPE_TOKEN:?choose a token that changes will ask for}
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
