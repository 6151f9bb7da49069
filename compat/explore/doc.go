// Package explore tests "brokersim explore" from outside. Its tests run the command on programs of their own, with
// schedules whose results do not depend on chance. The script .ci/explore runs whole searches on the Python programs in
// the directory planted, and on the frameworks in the directory real.
package explore
