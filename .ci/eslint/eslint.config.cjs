'use strict';

const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  { files: ['**/dashboard/**'], languageOptions: { sourceType: 'module', globals: globals.browser } },
  { ignores: ['**/dashboard/**'], languageOptions: { sourceType: 'commonjs', globals: globals.node } },
];
