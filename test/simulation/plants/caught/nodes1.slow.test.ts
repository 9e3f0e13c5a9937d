import { expectCaught } from './expectCaught';
import { partOf } from './partOf';
import { NODE_SEARCHES } from './searches';

test.each(partOf(NODE_SEARCHES, __filename))('$name is caught: $story', expectCaught);
