/** How many cases a test tries: `all` with TESTS=long or TESTS=full, otherwise `few`. */
export function runs(all: number, few: number): number {
  return ['long', 'full'].includes(process.env['TESTS'] ?? '') ? all : few;
}
