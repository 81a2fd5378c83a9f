/** The server of y-websocket. It keeps documents in memory. */

import { WebSocketServer } from 'ws';
import { setupWSConnection } from 'y-websocket/bin/utils';

new WebSocketServer({ port: 1234 }).on('connection', setupWSConnection);
