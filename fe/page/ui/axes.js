// Round marks for the axes of a chart.

/** @typedef {{at: number, label: string}} Mark */

const mostMarks = 8;

/** @param {number} least */
function roundStep(least) {
  const unit = 10 ** Math.floor(Math.log10(least));
  return unit * ([1, 2, 5].find(n => n * unit >= least) ?? 10);
}

/**
 * multiples are those of step from low to high.
 * @param {number} step
 * @param {number} low
 * @param {number} high
 */
function multiples(step, low, high) {
  const first = Math.ceil(low / step);
  return Array.from({length: Math.floor(high / step) - first + 1}, (_, i) => (first + i) * step || 0);
}

/**
 * valueMarks enclose the values, the lowest first. They begin at zero unless that would flatten the line.
 * @param {number} low
 * @param {number} high
 * @returns {Mark[]}
 */
export function valueMarks(low, high) {
  const flat = high - low <= 1e-12 * Math.abs(high);
  const bottom = low > 0 && (flat || low < high / 2) ? 0 : low, top = flat && high <= 0 ? Number(high === 0) : high;
  const step = roundStep((top - bottom) / 5);
  const format = new Intl.NumberFormat('en', {notation: step >= 1e18 || step < 1e-6 ? 'scientific' : step >= 1e4 ? 'compact' : 'standard', maximumSignificantDigits: 14});
  return multiples(step, bottom - step * 0.999, top + step * 0.999).map(at => ({at, label: format.format(at)}));
}

/**
 * numberMarks lie within a range. They have no separator of thousands, since they are often years.
 * @param {number} low
 * @param {number} high
 * @returns {Mark[]}
 */
export const numberMarks = (low, high) =>
  multiples(roundStep((high - low) / (mostMarks - 1)), low, high).map(at => ({at, label: String(Number(at.toPrecision(14)))}));

const second = 1e3, minute = 60 * second, hour = 60 * minute, day = 24 * hour;

/** The lengths of the units of date_trunc, in milliseconds. */
export const timeUnits = {second, minute, hour, day, week: 7 * day, month: 30.44 * day, year: 365.25 * day};

const clockSteps = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...[second, minute].flatMap(unit => [1, 2, 5, 10, 15, 30].map(n => n * unit)),
  ...[1, 2, 3, 6, 12, 24, 2 * 24, 4 * 24, 7 * 24, 14 * 24].map(n => n * hour),
];

/** @param {number} ms */
export const stamp = ms => new Date(ms).toISOString().slice(0, 23).replace('T', ' ');

/** @type {(at: number, parts: Intl.DateTimeFormatOptions) => string} */
const date = (at, parts) => new Date(at).toLocaleString('en', {timeZone: 'UTC', ...parts});

/**
 * timeMarks lie within a range of milliseconds, at round times of the calendar.
 * @param {number} low
 * @param {number} high
 * @param {boolean} wholeDays says that no mark may fall within a day
 * @returns {Mark[]}
 */
export function timeMarks(low, high, wholeDays) {
  const least = Math.max((high - low) / (mostMarks - 1), wholeDays ? day : 0);
  const step = clockSteps.find(ms => ms >= least);
  if (step) {
    const digits = step < second ? 12 : step < minute ? 8 : 5;
    return multiples(step, low, high).map(at => ({at, label: at % day ? new Date(at).toISOString().slice(11, 11 + digits) : date(at, {month: 'short', day: 'numeric'})}));
  }
  const months = [1, 2, 3, 6, 12].find(n => n * timeUnits.month >= least) ?? 12 * roundStep(least / timeUnits.year);
  const monthOf = (/** @type {number} */ at) => 12 * new Date(at).getUTCFullYear() + new Date(at).getUTCMonth();
  return multiples(months, monthOf(low), monthOf(high))
    .map(n => new Date(0).setUTCFullYear(0, n))
    .filter(at => at >= low)
    .map(at => ({at, label: date(at, months < 12 ? {month: 'short', year: 'numeric'} : {year: 'numeric'})}));
}
