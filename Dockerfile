# Ringscope as a service; docs/how-to/server.md says how to run it, compose.yaml does.

FROM node:26-slim AS page
WORKDIR /ringscope/frontend
COPY frontend ./
RUN npm run build

FROM python:3.15-slim AS manual
WORKDIR /ringscope
COPY docs/tools/requirements.txt ./pins.txt
RUN pip install --no-cache-dir --require-hashes -r pins.txt
COPY . ./
RUN python docs/tools/build.py

FROM python:3.15-slim AS installed
RUN useradd --create-home ringscope && install -d -o ringscope /data
WORKDIR /ringscope
COPY requirements.txt ./
RUN pip install --no-cache-dir --require-hashes -r requirements.txt
COPY pyproject.toml hatch_build.py README.md LICENSE ./
COPY testcases testcases
COPY backend backend
COPY --from=page /ringscope/backend/ringscope/server/static backend/ringscope/server/static
COPY --from=manual /ringscope/build/manual build/manual
RUN RINGSCOPE_PURE=1 pip install --no-cache-dir --no-deps --editable .

# The compiler stays in this stage; only the machine code goes on.
FROM installed AS kernels
RUN apt-get update && apt-get install --yes --no-install-recommends g++ && ringscope compile

FROM installed
COPY --from=kernels /ringscope/backend/ringscope/support/kernel backend/ringscope/support/kernel
USER ringscope
# Does nothing, unless that stage could not build: then numba's cache in this user's home is filled.
RUN ringscope compile

VOLUME /data
EXPOSE 5000
# Unlike urllib, http.client ignores the proxy that Docker may have set in the environment.
HEALTHCHECK --start-period=30s CMD ["python", "-c", \
    "import http.client as h; c = h.HTTPConnection('127.0.0.1', 5000, timeout=5); c.request('GET', '/healthz'); raise SystemExit(c.getresponse().status != 200)"]
ENTRYPOINT ["ringscope", "serve", "--host", "0.0.0.0", "--instance", "/data"]
