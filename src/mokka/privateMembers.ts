/**
 * The keys of the private members that TCPMokka and its base classes have gained since 0.5.0. A subclass
 * may use any name that was free when it was written, so these keys have the package's name as a prefix.
 *
 * A member with `#` would fail in an object that a program has wrapped in a Proxy. A symbol would fail in a
 * Proxy that puts each key into a text, for instance to label its metrics.
 */

// SafeElection
export const LATE_APPENDS = 'mokka-cluster:lateAppends';
export const TIME_CALL = 'mokka-cluster:timeCall';
export const WROTE = 'mokka-cluster:wrote';

// ReplicatedMokka
export const FLUSHER = 'mokka-cluster:flusher';
export const GUARD_TRIMS = 'mokka-cluster:guardTrims';
export const KEPT_LOGS = 'mokka-cluster:keptLogs';
export const PAIR_COUNT = 'mokka-cluster:pairCount';
export const PAIR_LOADING = 'mokka-cluster:pairLoading';
export const READER_REPORTS = 'mokka-cluster:readerReports';
export const REFUSED_TRANSACTIONS = 'mokka-cluster:refusedTransactions';
export const RENEWAL_REQUESTS = 'mokka-cluster:renewalRequests';
export const NEW_FEATURE_LEVELS = 'mokka-cluster:newFeatureLevels';
export const NEW_FLUSHER = 'mokka-cluster:newFlusher';

// TCPMokka
export const CONSUMERS = 'mokka-cluster:consumers';
