import { loadPackage } from '../peers/installed';
import { HOST, type Client } from './Client';

export const ETCD_PACKAGE = 'etcd3';

interface EtcdPackage {
  readonly Etcd3: new (options: { hosts: string }) => {
    put(key: string): { value(value: string): { exec(): Promise<unknown> } };
    getAll(): { count(): Promise<number> };
  };
}

/** A log is a put of a new key. */
export function etcdClient(port: number, peersDirectory: string): Client {
  const { Etcd3 } = loadPackage(ETCD_PACKAGE, peersDirectory) as EtcdPackage;
  const etcd = new Etcd3({ hosts: `http://${HOST}:${port}` });
  return {
    append: (key, value) => etcd.put(key).value(value).exec(),
    count: () => etcd.getAll().count(),
  };
}
