// Pushes 100 lines to Loki's API. The arguments are the URL, and json or protobuf.
const winston = require('winston');
const Loki = require('winston-loki');

const [host, form] = process.argv.slice(2);
const loki = new Loki({
  host, json: form === 'json', labels: { form }, interval: 1, gracefulShutdown: false,
  onConnectionError: (err) => { console.error(err); process.exit(1); },
});
if (form === 'protobuf' && loki.batcher.options.json) throw new Error('winston-loki lacks its snappy, and would send JSON');
const log = winston.createLogger({ transports: [loki] });
for (let i = 0; i < 100; i++) log.info(`line ${i} from zürich`);
setImmediate(() => loki.flush().then(() => process.exit(0)));
