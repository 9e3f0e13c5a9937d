-- The tables of the outbox recipe: see docs/recipes.md.

CREATE TABLE outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  -- The limits of a log, and of its line over HTTP. A row beyond them would stop the relay.
  key text NOT NULL CHECK (octet_length(key) BETWEEN 1 AND 1024),
  value text NOT NULL CHECK (octet_length(value) <= 1048576 AND octet_length(to_json(value)::text) <= 2000000),
  since text,
  sent boolean NOT NULL DEFAULT false
);
CREATE INDEX outbox_unsent ON outbox (id) WHERE NOT sent;

-- The application: a table, and a change of it.
CREATE TABLE accounts (name text PRIMARY KEY, balance bigint NOT NULL);

CREATE FUNCTION deposit(account text, amount bigint) RETURNS void LANGUAGE sql AS $$
  -- This comes first: it locks the account's row, so the rows of one key commit in the order of their ids.
  INSERT INTO accounts VALUES (account, amount)
    ON CONFLICT (name) DO UPDATE SET balance = accounts.balance + amount;
  -- The id makes each value unique, so that a repair can find the row in the log.
  INSERT INTO outbox (key, value)
    VALUES ('account/' || account, json_build_object('id', gen_random_uuid(), 'amount', amount)::text);
$$;

-- The consumer: its read model, the logs that it could not apply, and its position. These may be in another database.
CREATE TABLE balances (name text PRIMARY KEY, balance bigint NOT NULL);

CREATE TABLE refused_logs (index bigint PRIMARY KEY, reason text NOT NULL);

-- The model has all events before the index `next`, of the cluster with this identity.
CREATE TABLE positions (consumer text PRIMARY KEY, next bigint NOT NULL DEFAULT 1, identity text);
INSERT INTO positions (consumer) VALUES ('balances');
