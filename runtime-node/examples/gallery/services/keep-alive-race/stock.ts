/** Tells how many items are in stock. Like a load balancer, it closes an idle connection without announcing its limit. */

import { serve } from '../serve.js';

const server = serve(() => ({ left: 7 }));
server.keepAliveTimeout = 0;
server.timeout = 5_000;
