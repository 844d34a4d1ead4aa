// Sends logs, spans and metrics with libraries for Node.js: node shippers.js winston|pino|otel [URL]
'use strict'

const [client, node] = process.argv.slice(2)
const auth = { username: 'sender', password: 'secret' }
const cut = 'cut 😀'.slice(0, 5)

function fail (error) {
  console.error(error)
  process.exit(1)
}

function log (logger) {
  for (let n = 0; n < 2000; n++) logger.info(`line ${n} in Zürich`)
  logger.error(cut)
}

function winston () {
  const { ElasticsearchTransport } = require('winston-elasticsearch')
  const transport = new ElasticsearchTransport({ indexPrefix: 'app', clientOpts: { node, auth } })
  log(require('winston').createLogger({ transports: [transport.on('warning', fail).on('error', fail)] }))
}

function pino () {
  const stream = require('pino-elasticsearch')({ index: 'app-%{DATE}', node, auth })
  log(require('pino')(stream.on('insertError', fail).on('error', fail)))
  stream.end()
}

// The environment has the endpoint and the protocol.
async function otel () {
  const { NodeSDK } = require('@opentelemetry/sdk-node')
  const { diag, DiagLogLevel, logs, metrics, trace } = require('@opentelemetry/api')
  diag.setLogger({ error: fail, warn: fail }, DiagLogLevel.WARN)
  const sdk = new NodeSDK({ spanLimits: { attributeValueLengthLimit: 5 } })
  sdk.start()
  trace.getTracer('shop').startActiveSpan('checkout', { attributes: { items: 3, note: 'cut 😀', huge: 1e19, ratio: NaN } }, span => {
    logs.getLogger('shop').emit({ body: 'card declined', eventName: 'payment.failed' })
    metrics.getMeter('shop').createCounter('orders').add(7)
    metrics.getMeter('shop').createHistogram('latency').record(1.5)
    span.addEvent(cut, { list: [1, null], empty: '' }).end()
  })
  await sdk.shutdown()
}

({ winston, pino, otel })[client]()
