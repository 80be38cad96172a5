import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { credentials } from '@grpc/grpc-js';
import { Channel } from '../src/channel.js';
import { probeRequest } from '../src/connection.js';

// Guards the use of an extension point that a new version of grpc-js may change.
test('a channel sees an incomplete response arrive, and can reset its connection', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const channel = new Channel(`127.0.0.1:${(server.address() as AddressInfo).port}`, credentials.createInsecure());
  t.after(() => {
    channel.close(true);
    server.close();
  });
  const begun = new Promise<void>((resolve) => channel.send(probeRequest(), resolve, () => {}));
  const [stream] = (await once(server, 'stream')) as [ServerHttp2Stream];
  const closed = new Promise((resolve) => stream.on('error', () => {}).session!.once('close', resolve));
  assert.equal(stream.session!.remoteSettings.initialWindowSize, 8 << 20);
  channel.takeBytesRead();
  stream.respond({ 'content-type': 'application/grpc' });
  await begun;
  assert.ok(channel.takeBytesRead() > 0);
  assert.equal(channel.takeBytesRead(), 0);
  channel.close(true);
  await closed;
});
