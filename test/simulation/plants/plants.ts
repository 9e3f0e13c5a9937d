import type { Plant } from '../simulator/Plant';
import * as commits from './commits';
import * as conditions from './conditions';
import * as confirmations from './confirmations';
import * as consumers from './consumers';
import * as election from './election';
import * as expiry from './expiry';
import * as idle from './idle';
import * as lists from './lists';
import * as log from './log';
import * as members from './members';
import * as pairs from './pairs';
import * as pushes from './pushes';
import * as registers from './registers';
import * as releases from './releases';
import * as transactions from './transactions';
import * as erasure from './storage/erasure';
import * as lateSyncs from './storage/lateSyncs';
import * as restarts from './restarts';
import * as retention from './storage/retention';
import * as rooms from './storage/rooms';
import * as store from './storage/store';
import * as trims from './storage/trims';

/** Every planted bug, by name. */
export const plants: ReadonlyMap<string, Plant> = new Map(
  [
    election,
    log,
    lists,
    commits,
    conditions,
    confirmations,
    members,
    registers,
    store,
    trims,
    rooms,
    restarts,
    retention,
    releases,
    pushes,
    idle,
    pairs,
    lateSyncs,
    transactions,
    expiry,
    consumers,
    erasure,
  ]
    .flatMap((file) => Object.values(file))
    .map((plant) => [plant.name, plant]),
);
