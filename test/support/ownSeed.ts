/** CI_SEED, a number or a commit's hash, so that each commit brings cases that were never run. */
export function ownSeed(): number {
  const text = process.env['CI_SEED'] ?? '1';
  return /^\d{1,9}$/.test(text) ? Number(text) : Number.parseInt(text.slice(0, 8), 16) || 1;
}
