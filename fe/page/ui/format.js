// @ts-nocheck
const unknown = '–';
const whole = new Intl.NumberFormat('en');
const rough = new Intl.NumberFormat('en', {maximumSignificantDigits: 3});
const compact = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 3});

export const count = n => n == null ? unknown : whole.format(n);
export const short = n => compact.format(n);
export const counted = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
export const sum = (items, of = x => x) => items.reduce((total, item) => total + (of(item) ?? 0), 0);

const clockParts = {month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23'};
// Times name their own zone while the database's is not known, or if the browser does not know that zone.
const utcClock = new Intl.DateTimeFormat('en', {...clockParts, timeZone: 'UTC', timeZoneName: 'short'});
let zoneClock = utcClock;

/** @param {number} ms */
export const clock = ms => zoneClock.format(new Date(ms));

/** @param {string} timeZone the database's */
export function setZone(timeZone) {
  try {
    zoneClock = new Intl.DateTimeFormat('en', {...clockParts, timeZone});
  } catch {
    zoneClock = utcClock;
  }
}

export function bytes(n) {
  if (n == null) return unknown;
  const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
  const i = n < 1 ? 0 : Math.min(Math.floor(Math.log2(n) / 10), units.length - 1);
  return `${rough.format(n / 1024 ** i)} ${units[i]}`;
}

export function duration(ms) {
  if (ms == null) return unknown;
  if (ms < 1e3) return `${rough.format(ms)} ms`;
  if (ms < 120e3) return `${+(ms / 1e3).toFixed(1)} s`;
  return ms < 7200e3 ? `${Math.round(ms / 60e3)} min` : `${Math.round(ms / 3600e3)} h`;
}

// elapsed keeps three digits at every size, so that the spans of a trace can be compared.
export const elapsed = ms => !ms ? '0' : Math.abs(ms) < 1 ? `${rough.format(ms * 1e3)} µs` : ms < 1e3 ? duration(ms) : `${rough.format(ms / 1e3)} s`;

export const sqlName = name => '`' + name.replaceAll('`', '``') + '`';
export const sqlText = text => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;
