/** Declares the used module of prom-client. Importing the whole package would take 6 MB more in each node. */
declare module 'prom-client/lib/registry' {
  class Registry {
    static readonly PROMETHEUS_CONTENT_TYPE: string;
    /** Takes any object with the `get` of prom-client's own metrics. */
    registerMetric(metric: { name: string; get(): object }): void;
    metrics(): Promise<string>;
  }
  export = Registry;
}
