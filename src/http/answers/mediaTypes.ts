/** The media type of JSON. */
export const JSON_TYPE = 'application/json';

/** The media type of lines of JSON, one for each log. */
export const NDJSON_TYPE = 'application/x-ndjson';

/** The media type of server-sent events. */
export const SSE_TYPE = 'text/event-stream';
