/** The first import of a node's process. V8 must be tuned before the other modules fill its heap. */
import { tuneForIdle } from './tuneForLoad';

tuneForIdle();
