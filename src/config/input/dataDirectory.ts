/** DATA_DIR: the directory that holds node-0, node-1 and so on. */
export function dataDirectoryOf(env: NodeJS.ProcessEnv): string {
  return env['DATA_DIR'] ?? 'data';
}
