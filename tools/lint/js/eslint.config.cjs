// CommonJS, since only require looks in NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  {
    languageOptions: {ecmaVersion: 2022, globals: globals.browser},
    rules: {
      "eqeqeq": ["error", "smart"],
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-sparse-arrays": "off",
      "no-var": "error",
      "prefer-const": ["error", {destructuring: "all"}],
    },
  },
];
