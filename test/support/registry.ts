/**
 * With NODE_EXTRA_CA_CERTS, as behind a company's proxy, each start of Node.js reads all certificates: 50 ms of CPU, in
 * thousands of processes. Only npm needs them, when it asks its registry.
 */
const EXTRA = 'NODE_EXTRA_CA_CERTS';
const KEPT = 'TEST_REGISTRY_CA_CERTS';

/** Takes the variable from the processes that this one starts. */
export function keepCertificatesForRegistry(): void {
  if (process.env[EXTRA] === undefined) return;
  process.env[KEPT] = process.env[EXTRA];
  Reflect.deleteProperty(process.env, EXTRA);
}

/** The environment for a program that downloads packages. */
export function registryEnvironment(): NodeJS.ProcessEnv {
  return { [EXTRA]: process.env[KEPT], ...process.env };
}
