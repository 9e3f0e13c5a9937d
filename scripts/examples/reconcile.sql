-- Reads an export of the log from stdin. Marks the rows that it has as sent, and lets the others be sent anew.
-- Stop the relay first: see docs/recipes.md.
\set ON_ERROR_STOP on
BEGIN;
CREATE TEMP TABLE exported (line json);
-- No line of an export has these two characters, and SQL_ASCII converts nothing. So each line is read as it is.
\copy exported FROM pstdin WITH (FORMAT csv, QUOTE e'\x01', DELIMITER e'\x02', ENCODING 'SQL_ASCII')

-- A log may have a character that this database cannot store, such as NUL. No row has that log, so it is left out.
CREATE FUNCTION pg_temp.log_of(line json) RETURNS json LANGUAGE plpgsql AS $$
BEGIN
  RETURN convert_from(convert_to(line::text, 'SQL_ASCII'), 'UTF8')::json -> 'log';
EXCEPTION WHEN untranslatable_character THEN
  RETURN NULL;
END $$;

WITH logs AS MATERIALIZED (SELECT pg_temp.log_of(line) AS log FROM exported)
UPDATE outbox SET sent = true FROM logs WHERE NOT sent AND key = log ->> 'key' AND value = log #>> '{value,value}';
UPDATE outbox SET since = NULL WHERE NOT sent;
COMMIT;
