import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import endWithJest from './endWithJest';
import { keepCertificatesForRegistry } from '../registry';
import { REPOSITORY } from '../repository';

/** Before all tests: what they start runs from `dist`, which is to be that of the sources, and is ended when jest ends. */
export default function globalSetup(): void {
  // The short tests need neither declarations nor all packages, which would take most of a first run.
  const steps = process.env['npm_lifecycle_event'] === 'test' ? ['start.js'] : ['install.js', 'index.js'];
  for (const step of steps)
    execFileSync(process.execPath, [join(REPOSITORY, 'scripts', 'build', step)], { stdio: 'inherit' });
  keepCertificatesForRegistry();
  endWithJest();
}
