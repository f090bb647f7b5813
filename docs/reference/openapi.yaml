openapi: 3.1.0
info:
  title: Quorate keys over plain HTTP
  version: "1"
servers:
  - url: http://127.0.0.1:2379
security: [{}, { password: [] }, { token: [] }]
paths:
  /kv/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: Any bytes, percent-encoded. Slashes need no encoding. Only a prefix may be empty.
        schema: { type: string, minLength: 1 }
        example: mode
      - { name: If-Match, in: header, schema: { $ref: "#/components/schemas/Tag" } }
      - { name: If-None-Match, in: header, schema: { $ref: "#/components/schemas/Tag" } }
    get:
      operationId: get
      summary: Read a value, list a prefix, or follow changes
      parameters:
        - {
            name: prefix,
            in: query,
            description: Take the key as a prefix.,
            schema: { $ref: "#/components/schemas/Flag" },
          }
        - {
            name: watch,
            in: query,
            description: Send changes as events.,
            schema: { $ref: "#/components/schemas/Flag" },
          }
        - name: limit
          in: query
          description: Only for a list. The most keys on a page, 100 by default.
          schema: { type: integer, minimum: 1, maximum: 1000 }
        - {
            name: page,
            in: query,
            description: Only for a list. The `next` of the page before.,
            schema: { type: string },
          }
        - name: after
          in: query
          description: Only for a watch. The revision after which it begins.
          schema: { $ref: "#/components/schemas/Revision" }
        - {
            name: Last-Event-ID,
            in: header,
            description: Overrides `after` of a watch.,
            schema: { type: string },
          }
      responses:
        "200":
          description: The value; with `prefix` a page; with `watch` events whose data is an Item with the `type` put or delete.
          headers: { ETag: { $ref: "#/components/headers/ETag" } }
          content:
            text/plain: {}
            application/octet-stream: {}
            application/json: { schema: { $ref: "#/components/schemas/Page" } }
            text/event-stream: {}
        "304": { description: The key matches If-None-Match. }
        4XX: { $ref: "#/components/responses/Failure" }
        5XX: { $ref: "#/components/responses/Failure" }
    head:
      operationId: head
      summary: Read the revision and the size of a value
      responses:
        "200": { description: The key exists., headers: { ETag: { $ref: "#/components/headers/ETag" } } }
        default: { description: As for GET. }
    put:
      operationId: put
      summary: Store the body as the value
      parameters: [{ $ref: "#/components/parameters/Ttl" }]
      requestBody:
        content: { application/octet-stream: { schema: { type: string, format: binary } } }
      responses:
        "204":
          { description: A majority has stored it., headers: { ETag: { $ref: "#/components/headers/ETag" } } }
        4XX: { $ref: "#/components/responses/Failure" }
        5XX: { $ref: "#/components/responses/Failure" }
    post:
      operationId: increment
      summary: Add to a whole number, where a missing key counts as 0
      parameters:
        - name: increment
          in: query
          required: true
          schema: { type: integer, format: int64, minimum: -9007199254740991, maximum: 9007199254740991 }
        - $ref: "#/components/parameters/Ttl"
      responses:
        "200":
          description: The sum.
          headers: { ETag: { $ref: "#/components/headers/ETag" } }
          content: { text/plain: { schema: { type: string } } }
        4XX: { $ref: "#/components/responses/Failure" }
        5XX: { $ref: "#/components/responses/Failure" }
    delete:
      operationId: delete
      summary: Delete one key
      responses:
        "204": { description: The key was deleted. }
        4XX: { $ref: "#/components/responses/Failure" }
        5XX: { $ref: "#/components/responses/Failure" }
components:
  securitySchemes:
    password: { type: http, scheme: basic }
    token: { type: http, scheme: bearer }
  parameters:
    Ttl:
      name: ttl
      in: query
      description: Seconds, or a time such as 5m. An increment sets it only when it creates the key.
      schema: { type: string }
      example: 30s
  headers:
    ETag:
      {
        description: The revision of the last change of the key.,
        schema: { type: string, pattern: '^"[0-9]+"$' },
      }
  responses:
    Failure:
      description: >-
        400 invalid request, 401 not logged in, 403 not permitted, 404 no such key, 409 cannot increment, 410 revision gone,
        412 condition failed, 413 value too large, 429 too many requests, 501 cluster version too low, 503 unavailable, 507 store full.
      headers:
        Quorate-Outcome:
          { description: The effect of the request., schema: { type: string, enum: [none, unknown] } }
      content:
        application/json:
          schema: { type: object, required: [error], properties: { error: { type: string } } }
  schemas:
    Flag: { type: string, enum: ["", "true", "false"] }
    Tag: { type: string, pattern: '^(\*|(W/)?("[1-9][0-9]*"|[1-9][0-9]*))$' }
    Revision: { type: integer, format: int64, minimum: 1, maximum: 9007199254740991 }
    Item:
      type: object
      description: Key and value are text if they are UTF-8, and otherwise in the fields for base64.
      required: [revision]
      properties:
        key: { type: string }
        keyBase64: { type: string }
        value: { type: string }
        valueBase64: { type: string }
        revision: { $ref: "#/components/schemas/Revision" }
    Page:
      type: object
      required: [revision, items, next]
      properties:
        revision: { $ref: "#/components/schemas/Revision" }
        items: { type: array, items: { $ref: "#/components/schemas/Item" } }
        next: { type: [string, "null"] }
