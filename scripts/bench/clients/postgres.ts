import { loadPackage } from '../peers/installed';
import { HOST, type Client } from './Client';

export const POSTGRES_PACKAGE = 'pg';
export const POSTGRES_USER = 'bench';

export const CREATE_TABLE =
  'CREATE TABLE log (index bigserial PRIMARY KEY, key text NOT NULL, value text NOT NULL)';

/** It has a name, so each connection prepares it once. */
const INSERT = { name: 'append', text: 'INSERT INTO log (key, value) VALUES ($1, $2) RETURNING index' };

/** A connection carries one insert at a time, and a server takes 100 by default. Further inserts wait in the pool. */
const CONNECTIONS_MAX = 64;

/** Connections to one server. */
export interface Pool {
  query(
    query: string | { name: string; text: string; values: string[] },
  ): Promise<{ readonly rows: readonly Readonly<Record<string, unknown>>[] }>;
  end(): Promise<void>;
}

interface PostgresPackage {
  readonly Pool: new (options: {
    host: string;
    port: number;
    user: string;
    database: string;
    max: number;
  }) => Pool;
}

export function openPool(port: number, peersDirectory: string): Pool {
  const { Pool } = loadPackage(POSTGRES_PACKAGE, peersDirectory) as PostgresPackage;
  return new Pool({ host: HOST, port, user: POSTGRES_USER, database: 'postgres', max: CONNECTIONS_MAX });
}

/** A log is a row, inserted in a transaction of its own. */
export function postgresClient(port: number, peersDirectory: string): Client {
  const pool = openPool(port, peersDirectory);
  return {
    append: (key, value) => pool.query({ ...INSERT, values: [key, value] }),
    count: async () => Number((await pool.query('SELECT count(*) FROM log')).rows[0]?.['count']),
  };
}
