#!/usr/bin/env node
// Another path of the command in a checkout.
import '../../../bin/quorate.js';
