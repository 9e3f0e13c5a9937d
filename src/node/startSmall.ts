/** The first import of a node's process. V8 must be tuned before the other modules fill its heap. */
import { limitYoungGeneration } from '../system/v8Flags';
import { tuneForLoad } from './tuneForLoad';

tuneForLoad();
// Nearly all objects of a start survive. V8 would conclude that the young generation is too small.
limitYoungGeneration(0);
