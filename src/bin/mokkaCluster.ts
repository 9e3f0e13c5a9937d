#!/usr/bin/env node
/**
 * The command `mokka-cluster`. It checks the version of Node.js first, since an old one cannot parse the
 * rest.
 */
import './requireNode';
import './main';
