-- Reads an export of the log from stdin. Marks the rows that it has as sent, and lets the others be sent anew.
-- Stop the relay first: see docs/recipes.md.
\set ON_ERROR_STOP on
BEGIN;
CREATE TEMP TABLE exported (line json);
-- No line of an export has these two characters, so each line is read as it is.
\copy exported FROM pstdin WITH (FORMAT csv, QUOTE e'\x01', DELIMITER e'\x02')
UPDATE outbox SET sent = true FROM exported
  WHERE NOT sent AND key = line #>> '{log,key}' AND value = line #>> '{log,value,value}';
UPDATE outbox SET since = NULL WHERE NOT sent;
COMMIT;
