import type { EventEmitter } from 'node:events';
import { loadPackage } from '../peers/installed';
import { HOST, type Client } from './Client';

export const ETCD_PACKAGE = 'etcd3';

/** The part of its client that the bench uses. */
export interface Etcd {
  put(key: string): { value(value: string): { exec(): Promise<unknown> } };
  getAll(): { count(): Promise<number> };
  get(key: string): { string(): Promise<string | null> };
  readonly kv: {
    txn(request: { success: { request_put: { key: Buffer; value: Buffer } }[] }): Promise<unknown>;
  };
  stm(options: { retries: number }): {
    transact(work: (tx: EtcdTransaction) => Promise<void>): Promise<void>;
  };
  /** `acquire` does not wait: it fails with an EtcdLockFailedError while the lock is held. */
  lock(key: string): { ttl(seconds: number): { acquire(): Promise<{ release(): Promise<void> }> } };
  watch(): { key(key: string): { create(): Promise<EventEmitter & { cancel(): Promise<void> }> } };
  close(): void;
}

interface EtcdTransaction {
  get(key: string): { number(): Promise<number | null> };
  put(key: string): { value(value: string | number): PromiseLike<unknown> };
}

interface EtcdPackage {
  readonly EtcdLockFailedError: new () => Error;
  readonly Etcd3: new (options: { hosts: string }) => Etcd;
}

export function connectEtcd(port: number, peersDirectory: string): Etcd {
  const { Etcd3 } = loadPackage(ETCD_PACKAGE, peersDirectory) as EtcdPackage;
  return new Etcd3({ hosts: `http://${HOST}:${port}` });
}

export function isLockTaken(thrown: unknown, peersDirectory: string): boolean {
  return thrown instanceof (loadPackage(ETCD_PACKAGE, peersDirectory) as EtcdPackage).EtcdLockFailedError;
}

/** A log is a put of a new key. */
export function etcdClient(port: number, peersDirectory: string): Client {
  const etcd = connectEtcd(port, peersDirectory);
  return {
    append: (key, value) => etcd.put(key).value(value).exec(),
    count: () => etcd.getAll().count(),
  };
}
