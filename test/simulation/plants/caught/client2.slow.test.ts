import { expectCaught } from './expectCaught';
import { partOf } from './partOf';
import { CLIENT_SEARCHES } from './searches';

test.each(partOf(CLIENT_SEARCHES, __filename))('$name is caught: $story', expectCaught);
