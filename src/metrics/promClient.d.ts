/**
 * Declares the used modules of prom-client one by one. Importing the whole package would take 6 MB more
 * memory in each node.
 */
declare module 'prom-client/lib/registry' {
  import { Registry } from 'prom-client';
  export = Registry;
}

declare module 'prom-client/lib/gauge' {
  import { Gauge } from 'prom-client';
  export = Gauge;
}

declare module 'prom-client/lib/counter' {
  import { Counter } from 'prom-client';
  export = Counter;
}
