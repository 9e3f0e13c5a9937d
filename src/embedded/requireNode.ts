/** The library's first import. An old Node.js would otherwise fail at the syntax of some other file. */
import { oldNodeAdvice } from '../system/runtime';

const advice = oldNodeAdvice();
if (advice !== null) throw Object.assign(new Error(`mokka-cluster: ${advice}`), { code: 'BAD_CONFIG' });
