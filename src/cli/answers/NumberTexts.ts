const LAST_DIGITS = Array.from({ length: 1000 }, (_, number) => String(number).padStart(3, '0'));

/**
 * Formats whole numbers of which each is near the one before, such as the indexes or nonces of logs.
 *
 * V8 caches the text of each number that it formats, and so allocates it in the old generation. Under load that is
 * megabytes a second, which only a full collection frees. Here V8 formats one number in a thousand.
 */
export class NumberTexts {
  private thousands = 0;
  private thousandsText = '';

  of(number: number): string {
    const thousands = Math.floor(number / 1000);
    const lastDigits = LAST_DIGITS[number - 1000 * thousands];
    if (thousands <= 0 || lastDigits === undefined) return String(number);
    if (thousands !== this.thousands) {
      this.thousands = thousands;
      this.thousandsText = String(thousands);
    }
    return this.thousandsText + lastDigits;
  }
}
