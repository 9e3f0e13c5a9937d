/**
 * The keys of the private members that TCPMokka's base classes have gained since 0.5.0. A program's subclass
 * may use any name that was free when it was written, so new members have symbols. A member with `#` would
 * fail in a node that is wrapped in a Proxy.
 */

// SafeElection
export const LATE_APPENDS = Symbol('lateAppends');
export const TIME_CALL = Symbol('timeCall');
export const WROTE = Symbol('wrote');

// ReplicatedMokka
export const FLUSHER = Symbol('flusher');
export const READER_REPORTS = Symbol('readerReports');
export const RENEWAL_REQUESTS = Symbol('renewalRequests');
export const NEW_FEATURE_LEVELS = Symbol('newFeatureLevels');
export const NEW_FLUSHER = Symbol('newFlusher');
